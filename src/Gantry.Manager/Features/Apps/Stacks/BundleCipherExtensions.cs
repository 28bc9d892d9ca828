using System.IO.Compression;
using Gantry.Manager.Crypto;
using Gantry.Model.Stacks;
using Gantry.Wire;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Converts between a bundle and its stored form, <see cref="StackRevision.Bundle"/>.</summary>
internal static class BundleCipherExtensions
{
    public static Bundle OpenBundle(this DataKeyCipher cipher, StackRevision revision)
    {
        using var zip = new BrotliStream(new MemoryStream(cipher.Open(revision.Bundle)), CompressionMode.Decompress);
        using var plain = new MemoryStream();
        zip.CopyTo(plain);
        return JsonWithoutDefaults.Read<Bundle>(plain.ToArray());
    }

    public static byte[] SealBundle(this DataKeyCipher cipher, Bundle bundle)
    {
        using var compressed = new MemoryStream();
        using (var zip = new BrotliStream(compressed, CompressionLevel.Fastest, leaveOpen: true))
            zip.Write(JsonWithoutDefaults.WriteBytes(bundle with { RegistryLogins = [] }));
        return cipher.Seal(compressed.ToArray());
    }
}
