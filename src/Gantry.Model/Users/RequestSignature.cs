using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Gantry.Model.Ids;

namespace Gantry.Model.Users;

/// <summary>
/// Proves that a request comes from the holder of an access key, whose secret never leaves the holder's machine:
/// HMAC-SHA-256 over method, path with query, SHA-256 of the body, time and nonce, each on a line. Sent as
/// <c>Authorization: GANTRY-HMAC-SHA256 key=…,time=…,nonce=…,body=…,signature=…</c>.
/// </summary>
/// <param name="Time">Unix time in seconds.</param>
/// <param name="Nonce">Different in each request.</param>
/// <param name="Body">SHA-256 of the body, hexadecimal.</param>
public sealed record RequestSignature(CredentialId Key, long Time, string Nonce, string Body, string Signature)
{
    public const string Scheme = "GANTRY-HMAC-SHA256";

    /// <summary>
    /// Sent with status 401 if an earlier leader may have accepted the signature. The value is the earliest
    /// <see cref="Time"/> that this leader accepts: sign the request again.
    /// </summary>
    public const string EarliestTimeHeader = "Gantry-Earliest-Signature";

    private const int NonceBytes = 12;

    /// <summary>How far <see cref="Time"/> may be from the server's clock.</summary>
    public static readonly TimeSpan MaxClockSkew = TimeSpan.FromMinutes(5);

    /// <param name="path">The path and query, exactly as sent.</param>
    public static RequestSignature Sign(
        EncodedCredential key,
        string method,
        string path,
        ReadOnlySpan<byte> body,
        DateTimeOffset now
    )
    {
        var unsigned = new RequestSignature(
            key.Id,
            now.ToUnixTimeSeconds(),
            Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(NonceBytes)),
            ComputeHash(body),
            ""
        );
        return unsigned with { Signature = unsigned.Compute(key.Secret, method, path) };
    }

    /// <param name="path">The path and query, exactly as sent.</param>
    public bool IsBy(string secret, string method, string path) =>
        CryptographicOperations.FixedTimeEquals(
            Encoding.ASCII.GetBytes(Compute(secret, method, path)),
            Encoding.ASCII.GetBytes(Signature)
        );

    public bool IsTimely(DateTimeOffset now) => Math.Abs(Time - now.ToUnixTimeSeconds()) <= MaxClockSkew.TotalSeconds;

    public static string ComputeHash(ReadOnlySpan<byte> body) => Convert.ToHexStringLower(SHA256.HashData(body));

    /// <param name="header">The value of <c>Authorization</c>.</param>
    public static bool TryParse(string header, [NotNullWhen(true)] out RequestSignature? signature)
    {
        signature = null;
        if (!header.StartsWith($"{Scheme} ", StringComparison.Ordinal))
            return false;
        var parts = header[(Scheme.Length + 1)..].Split(',').Select(p => p.Trim().Split('=', 2)).ToList();
        if (
            parts
            is not [
                ["key", var key],
                ["time", var time],
                ["nonce", var nonce],
                ["body", var body],
                ["signature", var code],
            ]
        )
            return false;
        if (
            !RandomId.TryParse(key, out var id)
            || !long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
        )
            return false;
        signature = new RequestSignature(new CredentialId(id), seconds, nonce, body, code);
        return true;
    }

    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Scheme} key={Key},time={Time},nonce={Nonce},body={Body},signature={Signature}"
        );

    private string Compute(string secret, string method, string path) =>
        Convert.ToHexStringLower(
            HMACSHA256.HashData(
                Encoding.ASCII.GetBytes(secret),
                Encoding.UTF8.GetBytes(
                    string.Create(CultureInfo.InvariantCulture, $"{method}\n{path}\n{Body}\n{Time}\n{Nonce}")
                )
            )
        );
}
