using System.Security.Cryptography;

namespace Gantry.Model.Sources;

/// <summary>Reads the host keys of SSH servers. A key is <c>ALGORITHM BASE64</c>, as in a known_hosts file.</summary>
public static class SshHostKey
{
    /// <param name="scan">The output of ssh-keyscan.</param>
    public static IReadOnlyList<string> ParseScan(string scan) =>
        [
            .. scan.Split('\n')
                .Where(line => !line.StartsWith('#'))
                .Select(line => line.Split(' '))
                .Where(words => words.Length == 3)
                .Select(words => $"{words[1]} {words[2]}"),
        ];

    /// <summary>Returns the fingerprint in ssh-keygen's form: <c>SHA256:…</c>.</summary>
    public static string ComputeFingerprint(string key) =>
        $"SHA256:{Convert.ToBase64String(SHA256.HashData(Convert.FromBase64String(key.Split(' ')[1]))).TrimEnd('=')}";

    /// <summary>Returns the fingerprint to show to users: of the ED25519 key if there is one.</summary>
    public static string? GetPreferredFingerprint(IReadOnlyList<string> keys) =>
        keys.OrderByDescending(key => key.StartsWith("ssh-ed25519 ", StringComparison.Ordinal))
            .Select(ComputeFingerprint)
            .FirstOrDefault();
}
