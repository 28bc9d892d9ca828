namespace Gantry.Model.Stacks;

/// <summary>Marks a stack as the preview of a branch. See decision 0092.</summary>
/// <param name="Parent">The stack whose source has created it.</param>
/// <param name="Label">The branch as a DNS label, with a short hash.</param>
/// <param name="Domain">Its hosts are directly below this domain.</param>
public sealed record StackPreview(string Parent, string Branch, string Label, string Domain)
{
    /// <summary>The compose file that previews read after the others, if the project folder has it.</summary>
    public const string FileName = "compose.preview.yaml";

    public const string LabelVariable = "GANTRY_PREVIEW";
    public const string HostVariable = "GANTRY_PREVIEW_HOST";

    /// <summary>The shared variable with the password of the routes. Without a value, they have none.</summary>
    public const string PasswordVariable = "GANTRY_PREVIEW_PASSWORD";

    /// <summary>The name that goes with that password.</summary>
    public const string UserName = "preview";

    /// <summary>Returns the name of the <see cref="StackEnvironment"/> that the previews of a stack share. No stack can have it.</summary>
    public static string GetEnvironmentName(string parent) => $"{parent}/previews";

    public string GetHost() => $"{Label}.{Domain}";
}
