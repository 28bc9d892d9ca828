using System.Text;
using System.Text.Json.Serialization;

namespace Gantry.Model.Stacks;

/// <summary>One file of a compose bundle.</summary>
/// <param name="Path">As shown in messages; never opened by the server.</param>
public sealed record BundleFile(string Path, string Content)
{
    private static readonly UTF8Encoding StrictUtf8 = new(
        encoderShouldEmitUTF8Identifier: false,
        throwOnInvalidBytes: true
    );

    /// <summary>The content is binary, and encoded as base64.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsBase64 { get; init; }

    /// <summary>The permission bits of a secret's or config's file, if it is private or executable.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Mode { get; init; }

    /// <summary>The owner of a private file, if that was set for a container and is not just that of the checkout.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FileOwner? Owner { get; init; }

    public static BundleFile FromBytes(string path, byte[] bytes)
    {
        try
        {
            return new BundleFile(path, StrictUtf8.GetString(bytes));
        }
        catch (DecoderFallbackException)
        {
            return new BundleFile(path, Convert.ToBase64String(bytes)) { IsBase64 = true };
        }
    }

    public byte[] GetBytes() => IsBase64 ? Convert.FromBase64String(Content) : StrictUtf8.GetBytes(Content);
}

/// <summary>The numeric owner of a file.</summary>
public sealed record FileOwner(uint User, uint Group);
