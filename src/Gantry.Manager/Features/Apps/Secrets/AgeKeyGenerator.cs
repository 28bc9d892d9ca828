using System.Security.Cryptography;
using Org.BouncyCastle.Math.EC.Rfc7748;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>Creates X25519 keys in the format of age-keygen. source: https://c2sp.org/age and BIP 173</summary>
internal static class AgeKeyGenerator
{
    private const string Alphabet = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";
    private const int ChecksumLength = 6;

    private static readonly int[] Generator = [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3];

    public static (string Recipient, string Identity) Create()
    {
        var (identity, recipient) = (RandomNumberGenerator.GetBytes(X25519.ScalarSize), new byte[X25519.PointSize]);
        X25519.GeneratePublicKey(identity, recipient);
        return (EncodeBech32("age", recipient), EncodeBech32("age-secret-key-", identity).ToUpperInvariant());
    }

    private static string EncodeBech32(string prefix, byte[] bytes)
    {
        int[] groups =
        [
            .. string.Concat(bytes.Select(b => $"{b:B8}"))
                .Chunk(5)
                .Select(bits => Convert.ToInt32(new string(bits).PadRight(5, '0'), 2)),
        ];
        int[] covered =
        [
            .. prefix.Select(c => c >> 5),
            0,
            .. prefix.Select(c => c & 31),
            .. groups,
            .. new int[ChecksumLength],
        ];
        var checksum = covered.Aggregate(1, AddToChecksum) ^ 1;
        var suffix = Enumerable.Range(1, ChecksumLength).Select(i => (checksum >> (5 * (ChecksumLength - i))) & 31);
        return $"{prefix}1{string.Concat(groups.Concat(suffix).Select(group => Alphabet[group]))}";
    }

    private static int AddToChecksum(int sum, int group) =>
        Generator
            .Where((_, bit) => ((sum >> (25 + bit)) & 1) == 1)
            .Aggregate(((sum & 0x1ffffff) << 5) ^ group, (result, value) => result ^ value);
}
