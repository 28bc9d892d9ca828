namespace Gantry.Model.Certificates;

/// <summary>What the address of an ACME server tells about it.</summary>
public static class AcmeDirectories
{
    // The protocol does not mark such servers. Let's Encrypt and most others say "staging", and Google "test-api".
    private static readonly string[] StagingWords = ["staging", ".test-api."];

    /// <summary>Whether the server is for tests, so that no browser trusts its certificates. False for null.</summary>
    public static bool IsStaging(string? directory) =>
        directory is not null && StagingWords.Any(word => directory.Contains(word, StringComparison.OrdinalIgnoreCase));
}
