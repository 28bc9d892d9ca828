using Gantry.Model.ProjectFiles;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Delivery.Bundles;

/// <summary>The file <c>bundle.json</c> in a bundle.</summary>
/// <param name="Version">Of the format: <see cref="CurrentVersion"/>.</param>
/// <param name="Files">What a deploy sends, without registry logins.</param>
internal sealed record BundleIndex(int Version, string Stack, Bundle Files, IReadOnlyList<BundledImage> Images)
{
    public const int CurrentVersion = 1;

    /// <summary>The sources of the relative bind mounts; null if there are none.</summary>
    public IReadOnlyList<ProjectSource>? Sources { get; init; }

    /// <inheritdoc cref="Model.Api.DeployRequest.BuildInputs"/>
    public IReadOnlyDictionary<string, string>? BuildInputs { get; init; }

    public static string GetChunkPath(string digest) => $"chunks/{digest.Split(':')[^1]}";
}

/// <summary>An image in a bundle.</summary>
/// <param name="Name">As the compose file names it.</param>
/// <param name="Path">Of the archive of <c>docker save</c> in the bundle, compressed with gzip.</param>
/// <param name="Services">The services that run it.</param>
/// <param name="IsNeededByName">Whether an init container or a mount uses it. Those cannot be pinned.</param>
internal sealed record BundledImage(string Name, string Path, IReadOnlyList<string> Services, bool IsNeededByName);
