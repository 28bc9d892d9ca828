using System.Security.Cryptography;

namespace Gantry.Model.Sources;

/// <summary>Reads the host keys of SSH servers. A key is <c>ALGORITHM BASE64</c>, as in a known_hosts file.</summary>
public static class SshHostKey
{
    /// <summary>
    /// Reads a server's keys until it has one with an expected fingerprint. ssh-keyscan connects once for each type, and
    /// its five default types would use up what <c>ufw limit</c> allows.
    /// </summary>
    /// <param name="fingerprints">With none, any key is enough.</param>
    /// <param name="scan">Returns the output of ssh-keyscan for a value of its option <c>-t</c>.</param>
    public static async Task<IReadOnlyList<string>> ScanAsync(
        IReadOnlyList<string> fingerprints,
        Func<string, Task<string>> scan
    )
    {
        var keys = ParseScan(await scan("ed25519"));
        var isEnough = fingerprints.Count == 0 ? keys.Count > 0 : Find(keys, fingerprints) is not null;
        return isEnough ? keys : [.. keys, .. ParseScan(await scan("ecdsa,rsa"))];
    }

    /// <returns>Null if no key has one of the fingerprints.</returns>
    public static string? Find(IReadOnlyList<string> keys, IReadOnlyList<string> fingerprints) =>
        keys.FirstOrDefault(key => fingerprints.Any(expected => ComputeFingerprint(key) == expected.TrimEnd('=')));

    private static IReadOnlyList<string> ParseScan(string scan) =>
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
