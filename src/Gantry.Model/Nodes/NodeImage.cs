using Gantry.Model.Services;

namespace Gantry.Model.Nodes;

/// <summary>An image on an engine.</summary>
/// <param name="Id"><c>sha256:…</c>.</param>
/// <param name="Bytes">Size on disk, including layers shared with other images.</param>
public sealed record NodeImage(string Id, long Bytes)
{
    /// <summary>Names with their tags, as the engine lists them.</summary>
    public IReadOnlyList<string> Tags
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary><c>name@sha256:…</c>; empty if it was built or loaded there and comes from no registry.</summary>
    public IReadOnlyList<string> Digests
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The image's exact identity: its registry digest, or else its ID.</summary>
    public string Identity => Digests is [var digest, ..] ? digest : Id;

    /// <summary>Whether the engine would find this image by the name or id.</summary>
    /// <param name="familiar">See <see cref="ImageReferenceParser.ToFamiliarName"/>.</param>
    public bool Is(string familiar) => Id == familiar || Tags.Contains(familiar) || Digests.Contains(familiar);
}
