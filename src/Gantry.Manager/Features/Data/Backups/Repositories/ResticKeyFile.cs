using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Org.BouncyCastle.Crypto;
using Org.BouncyCastle.Crypto.Engines;
using Org.BouncyCastle.Crypto.Generators;
using Org.BouncyCastle.Crypto.Macs;
using Org.BouncyCastle.Crypto.Modes;
using Org.BouncyCastle.Crypto.Parameters;

namespace Gantry.Manager.Features.Data.Backups.Repositories;

/// <summary>
/// A new key of a restic repository, whose password is 256 random bits. Nobody can guess those, so a slow derivation
/// protects nothing. 'restic key add' has no option for its cost, and each run of restic would spend a third of a second.
/// source: restic's "References", section "Keys, Encryption and MAC"
/// </summary>
/// <param name="Id">The name of the file in <see cref="OpenRepository.Keys"/>.</param>
internal sealed record ResticKeyFile(string Id, string Password, byte[] Content)
{
    private const int ScryptCost = 1024;
    private const int SaltBytes = 64;
    private const int NonceBytes = 16;

    /// <param name="masterKey">The output of <c>restic cat masterkey</c>.</param>
    public static ResticKeyFile Create(string masterKey, DateTimeOffset now)
    {
        var password = RandomNumberGenerator.GetHexString(64, lowercase: true);
        var salt = RandomNumberGenerator.GetBytes(SaltBytes);
        var keys = SCrypt.Generate(Encoding.ASCII.GetBytes(password), salt, ScryptCost, r: 1, p: 1, dkLen: 64);
        using var file = new MemoryStream();
        using (var json = new Utf8JsonWriter(file))
        {
            json.WriteStartObject();
            json.WriteString("created", now);
            json.WriteString("username", "gantry");
            json.WriteString("kdf", "scrypt");
            json.WriteNumber("N", ScryptCost);
            json.WriteNumber("r", 1);
            json.WriteNumber("p", 1);
            json.WriteBase64String("salt", salt);
            json.WriteBase64String("data", Encrypt(Encoding.UTF8.GetBytes(masterKey), keys));
            json.WriteEndObject();
        }

        var content = file.ToArray();
        return new ResticKeyFile(Convert.ToHexStringLower(SHA256.HashData(content)), password, content);
    }

    /// <param name="keys">32 bytes for AES-256 in counter mode, then 16 each for k and r of Poly1305-AES.</param>
    /// <returns>The nonce, the ciphertext and its MAC.</returns>
    private static byte[] Encrypt(byte[] plaintext, byte[] keys)
    {
        var nonce = RandomNumberGenerator.GetBytes(NonceBytes);
        var cipher = new BufferedBlockCipher(new SicBlockCipher(new AesEngine()));
        cipher.Init(forEncryption: true, new ParametersWithIV(new KeyParameter(keys[..32]), nonce));
        var ciphertext = cipher.DoFinal(plaintext);

        // BouncyCastle takes r before k.
        var poly1305 = new Poly1305(new AesEngine());
        poly1305.Init(new ParametersWithIV(new KeyParameter([.. keys[48..], .. keys[32..48]]), nonce));
        poly1305.BlockUpdate(ciphertext);
        var mac = new byte[poly1305.GetMacSize()];
        poly1305.DoFinal(mac);
        return [.. nonce, .. ciphertext, .. mac];
    }
}
