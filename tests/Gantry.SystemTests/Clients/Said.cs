namespace Gantry.SystemTests.Clients;

/// <summary>The output of a command.</summary>
/// <param name="Out">Standard output, or the final screen content for a terminal.</param>
/// <param name="Error">Standard error; empty for a terminal, which has one stream.</param>
internal sealed record Said(int ExitCode, string Out, string Error)
{
    /// <summary>Standard output followed by standard error.</summary>
    public string Both => string.Join('\n', new[] { Out, Error }.Where(t => t.Length > 0));
}
