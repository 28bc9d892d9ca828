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
