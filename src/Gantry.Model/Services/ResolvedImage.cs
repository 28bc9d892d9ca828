namespace Gantry.Model.Services;

/// <summary>
/// The image of a service, as far as a deploy has resolved it. Without a digest and an upload, the first node that has an
/// image of the name decides; see <see cref="ServiceRevision.PinnedImage"/>.
/// </summary>
/// <param name="Name">As in the compose file.</param>
/// <param name="Digest"><c>sha256:…</c>: what the name stood for in its registry.</param>
/// <param name="UploadId"><c>sha256:…</c>: the ID of an image that a client has built or sent.</param>
public sealed record ResolvedImage(string Name, string? Digest = null, string? UploadId = null)
{
    /// <summary>The ID or reference that means exactly this image; null if only the name is known.</summary>
    public string? Identity => UploadId ?? (Digest is null ? null : ImageReferenceParser.WithDigest(Name, Digest));
}
