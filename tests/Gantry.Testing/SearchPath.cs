namespace Gantry.Testing;

/// <summary>Finds programs in <c>PATH</c>, to which <c>./dev</c> adds the tools that it has unpacked.</summary>
internal static class SearchPath
{
    /// <returns>The full path, or the unchanged name if no folder has the program.</returns>
    public static string Resolve(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(':')
            .Select(folder => Path.Combine(folder, program))
            .FirstOrDefault(File.Exists, program);
}
