namespace Gantry.Model.Images;

/// <summary>Refers to a blob or a manifest. source: OCI image specification 1.1, descriptor.md</summary>
/// <param name="Digest"><c>sha256:…</c>.</param>
/// <param name="Size">In bytes.</param>
public sealed record ContentDescriptor(string MediaType, string Digest, long Size)
{
    /// <summary>Set only for the manifests of an index.</summary>
    public ImagePlatform? Platform { get; init; }
}

/// <summary>The machines that an image runs on, for example <c>linux</c> and <c>arm64</c>.</summary>
public sealed record ImagePlatform(string Os, string Architecture)
{
    public override string ToString() => $"{Os}/{Architecture}";
}
