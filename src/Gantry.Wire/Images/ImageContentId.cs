using System.Text;
using System.Text.Json;
using Gantry.Model.Ids;

namespace Gantry.Wire.Images;

/// <summary>
/// The identity of an image: a hash of its platform, its uncompressed layers and its settings for containers. An engine's
/// ID also depends on its image store, on the compression, and on when the image was built. See decision 0094.
/// </summary>
/// <remarks>Services store these values, so the calculation must never change.</remarks>
public static class ImageContentId
{
    /// <summary>An engine reports further settings, which differ between its versions.</summary>
    private static readonly string[] Settings =
    [
        "Cmd",
        "Entrypoint",
        "Env",
        "ExposedPorts",
        "Healthcheck",
        "Labels",
        "Shell",
        "StopSignal",
        "User",
        "Volumes",
        "WorkingDir",
    ];

    /// <param name="layers">Digests of the uncompressed layers, base first.</param>
    /// <param name="config">The member <c>Config</c> of an inspected image, or <c>config</c> of its configuration.</param>
    /// <returns><c>sha256:…</c></returns>
    public static string Compute(string? os, string? architecture, IEnumerable<string> layers, JsonElement config)
    {
        var text = new StringBuilder($"{os}/{architecture} {string.Join(' ', layers)}");
        foreach (var name in Settings)
        {
            if (config.ValueKind == JsonValueKind.Object && config.TryGetProperty(name, out var value) && IsSet(value))
                Append(text.Append('\n').Append(name), value);
        }

        return $"sha256:{StableHash.ComputeSha256Hex(text.ToString())}";
    }

    // Engines write a missing setting as null, as an empty value, or not at all.
    private static bool IsSet(JsonElement value) =>
        value.ValueKind == JsonValueKind.Object
            ? value.EnumerateObject().Any(member => !IsZero(member.Value))
            : !IsZero(value) && value.ToString() != "";

    // An empty text or object counts: it is the value of a label, a port or a volume.
    private static bool IsZero(JsonElement value) =>
        value.ValueKind == JsonValueKind.Array ? value.GetArrayLength() == 0 : value.GetRawText() is "null" or "0";

    private static void Append(StringBuilder text, JsonElement value)
    {
        text.Append('(');
        if (value.ValueKind == JsonValueKind.Object)
        {
            var members = value.EnumerateObject().Where(member => !IsZero(member.Value));
            foreach (var member in members.OrderBy(member => member.Name, StringComparer.Ordinal))
                Append(AppendText(text, member.Name), member.Value);
        }
        else if (value.ValueKind == JsonValueKind.Array)
        {
            foreach (var item in value.EnumerateArray())
                Append(text, item);
        }
        else
        {
            AppendText(text, value.ToString());
        }

        text.Append(')');
    }

    private static StringBuilder AppendText(StringBuilder text, string value) =>
        text.Append(value.Length).Append(':').Append(value);
}
