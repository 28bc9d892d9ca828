using Gantry.Model.Ids;
using Gantry.Model.Services;

namespace Gantry.Model.Images;

/// <summary>
/// The tag that a node gives an image that came from no registry: <c>gantry.local/STACK/SERVICE:HEX</c>. It keeps the image
/// through <c>docker image prune</c>, tells by which ID the cluster knows it, and whose it is. See decision 0094.
/// </summary>
public static class KeptImageName
{
    /// <summary>It is never looked up.</summary>
    public const string Host = "gantry.local";

    private const string Algorithm = "sha256:";

    /// <summary>Whether it is such a tag, or the digest that containerd's image store lists for one.</summary>
    public static bool Is(string name) => name.StartsWith($"{Host}/", StringComparison.Ordinal);

    /// <param name="id"><c>sha256:…</c></param>
    public static string Format(ImageOwner? owner, string id) => $"{GetRepository(owner)}:{id[Algorithm.Length..]}";

    /// <returns>Null if it is another name.</returns>
    public static string? FindId(string name) =>
        Is(name) && !ImageReferenceParser.HasDigest(name) ? Algorithm + name[(name.LastIndexOf(':') + 1)..] : null;

    public static bool IsOfStack(string name, string stack) =>
        name.StartsWith($"{Host}/{ToPathPart(stack)}/", StringComparison.Ordinal);

    public static bool IsOfService(string name, ImageOwner owner) =>
        ImageReferenceParser.GetRepository(name) == GetRepository(owner);

    private static string GetRepository(ImageOwner? owner) =>
        owner is null ? $"{Host}/kept" : $"{Host}/{ToPathPart(owner.Stack)}/{ToPathPart(owner.Service ?? "image")}";

    // Names may have capitals, or end with '_'. No stack has a dot in its name, so none gets the path of another.
    private static string ToPathPart(string name) =>
        name.Length <= 100 && !name.Contains('/', StringComparison.Ordinal) && ClusterRegistry.IsRepository(name)
            ? name
            : $"x.{StableHash.ComputeSha256Hex(name)[..32]}";
}

/// <summary>The service for which a node gets an image.</summary>
/// <param name="Service">Its name within the stack; null if only the stack is known.</param>
public sealed record ImageOwner(string Stack, string? Service = null);
