namespace Gantry.Cli;

/// <summary>
/// Shell completion scripts. Each passes the words up to the cursor to <c>gantry __complete</c>, which prints one
/// candidate per line.
/// </summary>
internal static class CompletionScripts
{
    /// <param name="shell">The extension of a file in packaging/completions.</param>
    public static string Read(string shell)
    {
        using var reader = new StreamReader(
            typeof(CompletionScripts).Assembly.GetManifestResourceStream($"completions/gantry.{shell}")!
        );
        return reader.ReadToEnd();
    }
}
