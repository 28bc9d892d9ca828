using System.Text.Json;
using Gantry.Model.Services;

namespace Gantry.Wire.Images;

/// <summary>Reads from an inspected image whether a registry has it. A client and a node ask the same.</summary>
public static class RegistryEvidence
{
    /// <summary>The first API version that reports an <see cref="EngineImageIdentity"/>: that of Engine 29.2.</summary>
    public const string IdentityApiVersion = "1.53";

    /// <param name="digests">
    /// Its <c>RepoDigests</c>. The classic image store lists only those of registries. containerd's lists the image's ID
    /// with each of its names, wherever it came from.
    /// </param>
    /// <param name="manifests">Only a pull leaves out the platforms that the machine does not need.</param>
    /// <returns>False if it came from no registry, or if an engine before 29.2 cannot tell.</returns>
    public static bool Exists(
        string id,
        IEnumerable<string> digests,
        EngineImageIdentity? identity,
        IReadOnlyList<EngineImageManifest>? manifests
    ) =>
        digests.Any(digest => ImageReferenceParser.GetDigest(digest) != id)
        || identity?.Pull is [_, ..]
        || manifests?.Any(manifest => !manifest.Available) == true;
}

/// <summary>What an engine with containerd's image store knows of an image's origin.</summary>
/// <param name="Pull">The repositories that it was pulled from or pushed to.</param>
public sealed record EngineImageIdentity(IReadOnlyList<JsonElement>? Pull = null);

/// <summary>One platform of an image in containerd's image store.</summary>
/// <param name="Available">Whether the engine has its content.</param>
public sealed record EngineImageManifest(bool Available);
