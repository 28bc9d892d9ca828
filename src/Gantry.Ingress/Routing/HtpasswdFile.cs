using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Gantry.Model.Ingress;

namespace Gantry.Ingress.Routing;

/// <summary>
/// Names and passwords as written by <c>htpasswd</c>: <c>name:$2y$…</c> (bcrypt), <c>name:$apr1$…</c> or
/// <c>name:{SHA}…</c>. Other lines admit nobody.
/// </summary>
internal sealed class HtpasswdFile(string text)
{
    private const string Scheme = "Basic ";

    /// <summary>Passwords are slow to check, on purpose, and browsers send them with each request.</summary>
    private const int MaxCacheEntries = 1_000;

    /// <summary>
    /// Limits password checks to one core, so that a brute-force attack cannot starve other requests.
    /// </summary>
    private static readonly SemaphoreSlim VerificationLock = new(1);

    private readonly Dictionary<string, string> _hashes = text.Split(
            '\n',
            StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
        )
        .Select(line => line.Split(':', 2))
        .Where(parts => parts.Length == 2)
        .GroupBy(parts => parts[0], StringComparer.Ordinal)
        .ToDictionary(g => g.Key, g => g.Last()[1], StringComparer.Ordinal);

    // SHA-256 of headers, so that no password stays in memory.
    private readonly ConcurrentDictionary<string, bool> _admitted = new();

    public string Text => text;

    /// <param name="authorization">The header, or an empty text.</param>
    public async ValueTask<bool> AuthenticateAsync(string authorization, CancellationToken ct)
    {
        if (!authorization.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))
            return false;
        var key = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(authorization)));
        if (_admitted.ContainsKey(key))
            return true;
        if (
            Read(authorization[Scheme.Length..]) is not [var name, var password]
            || !_hashes.TryGetValue(name, out var hash)
        )
            return false;
        await VerificationLock.WaitAsync(ct);
        try
        {
            // A browser asks for all parts of a page at once.
            var isRight = _admitted.ContainsKey(key) || await Task.Run(() => Matches(password, hash), ct);
            if (isRight && _admitted.Count < MaxCacheEntries)
                _admitted[key] = true;
            return isRight;
        }
        finally
        {
            VerificationLock.Release();
        }
    }

    private static string[] Read(string credentials)
    {
        var bytes = new byte[credentials.Length];
        return Convert.TryFromBase64String(credentials.Trim(), bytes, out var length)
            ? Encoding.UTF8.GetString(bytes, 0, length).Split(':', 2)
            : [];
    }

    private static bool Matches(string password, string hash)
    {
        if (hash.StartsWith("$2", StringComparison.Ordinal))
            return IsBcrypt(password, hash);
        var computed =
            hash.StartsWith(HtpasswdSha1.Prefix, StringComparison.Ordinal) ? HtpasswdSha1.Hash(password)
            : hash.Split('$') is ["", "apr1", var salt, _] ? HashApr1(password, salt)
            : null;
        return computed is not null
            && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(computed), Encoding.UTF8.GetBytes(hash));
    }

    private static bool IsBcrypt(string password, string hash)
    {
        try
        {
            return BCrypt.Net.BCrypt.Verify(password, hash);
        }
        catch (Exception ex) when (ex is BCrypt.Net.SaltParseException or ArgumentException)
        {
            return false;
        }
    }

#pragma warning disable CA5351 // Existing htpasswd files use this format.
    /// <summary>Apache's variant of MD5 crypt, a thousand rounds.</summary>
    private static string HashApr1(string password, string salt)
    {
        var (word, grain) = (Encoding.UTF8.GetBytes(password), Encoding.ASCII.GetBytes(salt));
        var second = MD5.HashData([.. word, .. grain, .. word]);
        List<byte> first = [.. word, .. "$apr1$"u8, .. grain];
        for (var left = word.Length; left > 0; left -= 16)
            first.AddRange(second.Take(left));
        for (var bits = word.Length; bits > 0; bits >>= 1)
            first.Add((bits & 1) == 1 || word.Length == 0 ? (byte)0 : word[0]);
        var hash = MD5.HashData([.. first]);
        for (var round = 0; round < 1000; round++)
        {
            var isOdd = (round & 1) == 1;
            hash = MD5.HashData([
                .. isOdd ? word : hash,
                .. round % 3 == 0 ? [] : grain,
                .. round % 7 == 0 ? [] : word,
                .. isOdd ? hash : word,
            ]);
        }

        return $"$apr1${salt}${Encode(hash)}";
    }
#pragma warning restore CA5351

    // Encodes three bytes at a time in the format's own order, six bits per character, lowest bits first.
    private static string Encode(byte[] hash)
    {
        const string Letters = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
        var text = new StringBuilder();
        foreach (var (a, b, c) in new[] { (0, 6, 12), (1, 7, 13), (2, 8, 14), (3, 9, 15), (4, 10, 5) })
            Add((hash[a] << 16) | (hash[b] << 8) | hash[c], 4);
        Add(hash[11], 2);
        return text.ToString();

        void Add(int bits, int letters)
        {
            for (; letters > 0; letters--, bits >>= 6)
                text.Append(Letters[bits & 63]);
        }
    }
}
