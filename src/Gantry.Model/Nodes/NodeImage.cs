using System.Text.Json.Serialization;
using Gantry.Model.Images;
using Gantry.Model.Json;
using Gantry.Model.Services;

namespace Gantry.Model.Nodes;

/// <summary>An image on an engine.</summary>
/// <param name="Id"><c>sha256:…</c>, as this engine has it.</param>
/// <param name="Bytes">Size on disk, including layers shared with other images.</param>
public sealed record NodeImage(string Id, long Bytes)
{
    /// <summary>Names with their tags, as the engine lists them.</summary>
    public IReadOnlyList<string> Tags
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary><c>name@sha256:…</c>; empty unless the node has pulled it.</summary>
    public IReadOnlyList<string> Digests
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary><c>sha256:…</c>, which is the same on every engine. See decision 0094.</summary>
    public string? ContentId { get; init; }

    public ImageOrigin? Origin { get; init; }

    /// <summary>When it was built.</summary>
    public DateTimeOffset? CreatedAt { get; init; }

    /// <summary>Also true for a copy from a node that has pulled it, although that has no digests.</summary>
    public bool IsFromRegistry() => Digests.Count > 0 || Origin == ImageOrigin.Pulled;

    /// <summary>The image's exact identity: its registry digest, or else that of its content.</summary>
    public string Identity => Digests is [var digest, ..] ? digest : ContentId ?? Id;

    /// <summary>Whether the node would find this image by the name, digest or ID.</summary>
    /// <param name="familiar">See <see cref="ImageReferenceParser.ToFamiliarName"/>.</param>
    public bool Is(string familiar)
    {
        if (Tags.Contains(familiar) || Digests.Contains(familiar))
            return true;
        return ImageReferenceParser.GetIdOrDigest(familiar) is { } id
            && (Id == id || ContentId == id || Tags.Any(tag => KeptImageName.FindId(tag) == id));
    }
}

/// <summary>How an image came to a node.</summary>
[JsonConverter(typeof(TolerantEnumConverter<ImageOrigin>))]
public enum ImageOrigin
{
    Unrecognized = -1,

    /// <summary>From a registry other than the cluster's, directly or through another node.</summary>
    Pulled,

    /// <summary>From a client, another node or the cluster's registry.</summary>
    Sent,

    /// <summary>Somebody has built, imported or loaded it there.</summary>
    Built,
}
