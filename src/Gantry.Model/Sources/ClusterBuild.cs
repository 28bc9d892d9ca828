using Gantry.Model.Images;
using Gantry.Model.Services;

namespace Gantry.Model.Sources;

/// <summary>The names that builds in the cluster use. See decision 0091.</summary>
public static class ClusterBuild
{
    /// <summary>The label that lets a node run builds, if its value is <c>true</c>.</summary>
    public const string NodeLabel = "gantry.build";

    /// <summary>The label of a built image. Its value is the stack.</summary>
    public const string ImageLabel = "dev.gantry.built-for";

    public const string DefaultBuilderImage = "docker:29.10.2-dind";

    /// <summary>The code of the problem with which a commit is refused that no node may build.</summary>
    public const string NoBuilderCode = "no_builder";

    /// <summary>What the <see cref="NodeLabel"/> permits, for display.</summary>
    public const string Consent =
        "Whoever can push to a repository that a stack follows then runs code on that node, in a container with limits of memory and CPU. A flaw in BuildKit would make them root there.";

    /// <summary>The <see cref="Service.OneOffOf"/> of a build's job. No service can have this name.</summary>
    public const string JobOwner = "/build";

    private const string CachePrefix = "gantry-build.";

    public static bool IsJob(Service service) => service.OneOffOf == JobOwner;

    public static string GetCacheVolume(string stack) => CachePrefix + stack;

    /// <returns>Null if the volume is no build cache.</returns>
    public static string? FindCacheStack(string volume) =>
        volume.StartsWith(CachePrefix, StringComparison.Ordinal) ? volume[CachePrefix.Length..] : null;

    /// <summary>Returns the repository of a stack's built images in the cluster's registry.</summary>
    public static string GetRepository(string stack) => $"{stack}/gantry-build";

    public static bool IsBuilt(RegistryManifest manifest) =>
        manifest.Repository == GetRepository(ClusterRegistry.GetStack(manifest.Repository));

    /// <param name="hash">Of everything that the image is built from.</param>
    /// <param name="architecture">For example <c>amd64</c>.</param>
    public static string FormatTag(string hash, string architecture) => $"{hash}-{architecture}";

    /// <returns>For example <c>linux/amd64</c>; null unless the cluster has built the image, and it has a tag.</returns>
    public static string? FindPlatform(RegistryManifest manifest) =>
        IsBuilt(manifest) && manifest.Tags is [var tag, ..] && tag.Split('-') is [_, var architecture]
            ? $"linux/{architecture}"
            : null;
}
