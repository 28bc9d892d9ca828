namespace Gantry.Manager.Features.Delivery.Sources.Builds;

/// <summary>The shell scripts of this folder, which run in a builder.</summary>
internal static class BuilderScripts
{
    /// <summary>Returns the command that runs a script. Its arguments can be appended.</summary>
    /// <param name="name"><c>start</c>, <c>build</c> or <c>finish</c>.</param>
    public static string[] GetCommand(string name)
    {
        using var reader = new StreamReader(
            typeof(BuilderScripts).Assembly.GetManifestResourceStream($"builds/{name}.sh")!
        );
        return ["sh", "-c", reader.ReadToEnd(), name];
    }
}
