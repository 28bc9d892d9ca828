using System.Text.RegularExpressions;
using Gantry.Model.Provisioning;

namespace Gantry.Manager.Features.Provisioning;

/// <summary>Checks what a user wants of a resource, apart from the state of the cluster. Pure.</summary>
internal static partial class ResourceSpecValidator
{
    public const int HighAvailabilityServers = 3;

    /// <summary>A change queues up to two operations for each node, and must fit into one transaction.</summary>
    private const int MaxNodes = 50;

    /// <returns>Why the spec is invalid; null if it is valid.</returns>
    public static string? Validate(ResourceKind kind, string name, ResourceSpec spec) =>
        ValidateName(kind, name)
        ?? ValidateMembers(kind, spec)
        ?? ValidateNodes(kind, spec)
        ?? (spec.S3 is { } s3 ? ValidateS3(s3) : null)
        ?? (spec.Release is { } release ? ValidateRelease(release) : null);

    /// <returns>The setting that differs, but cannot change; null if there is none.</returns>
    public static string? FindFixedSetting(ProvisionedResource resource, ResourceSpec next) =>
        resource.Kind is ResourceKind.Volume or ResourceKind.S3 && !resource.Spec.Nodes.SequenceEqual(next.Nodes)
            ? "node"
        : resource.Spec.S3?.Type != next.S3?.Type ? "type"
        : resource.Spec.IsHighlyAvailable != next.IsHighlyAvailable ? "high availability"
        : !resource.Members.Any(member => member.IsJoined) ? null
        : resource.Spec.Folder != next.Folder ? "folder"
        : resource.Spec.Release?.Version != next.Release?.Version ? "version"
        : null;

    private static string? ValidateName(ResourceKind kind, string name) =>
        kind == ResourceKind.Volume
            ? VolumeNameRegex().IsMatch(name)
                ? null
                : $"Invalid name '{name}': use 2 to 63 letters, digits, '_', '-' and '.', starting with a letter or digit."
            : NameRegex().IsMatch(name)
                ? null
                : $"Invalid name '{name}': use at most 63 characters of a-z, 0-9, '_' and '-', starting with a letter or digit.";

    private static string? ValidateMembers(ResourceKind kind, ResourceSpec spec) =>
        spec.Folder is not null && kind != ResourceKind.Volume ? "Only a shared volume has 'folder'."
        : spec.S3 is not null != (kind == ResourceKind.S3) ? "An S3 store needs 's3', and no other resource has it."
        : spec.Release is not null != (kind == ResourceKind.K3s)
            ? "A K3s cluster needs 'release', and no other resource has it."
        : spec.IsHighlyAvailable && kind != ResourceKind.K3s ? "Only a K3s cluster has 'isHighlyAvailable'."
        : spec.Manifest is { } manifest && !NameRegex().IsMatch(manifest)
            ? $"'{manifest}' is not the name of a manifest."
        : null;

    private static string? ValidateNodes(ResourceKind kind, ResourceSpec spec) =>
        spec.Nodes.Any(string.IsNullOrEmpty) ? "The name of a node is empty."
        : kind is ResourceKind.Volume or ResourceKind.S3 && spec.Nodes.Count != 1 ? "It needs exactly one node."
        : spec.Nodes.Count is 0 or > MaxNodes ? $"It needs 1 to {MaxNodes} nodes."
        : spec.IsHighlyAvailable && spec.Nodes.Count < HighAvailabilityServers
            ? $"High availability needs at least {HighAvailabilityServers} nodes."
        : null;

    private static string? ValidateS3(S3StoreOptions s3) =>
        s3.Type is not (null or S3StoreOptions.MinIO or S3StoreOptions.SeaweedFS)
            ? $"The type must be {S3StoreOptions.MinIO} or {S3StoreOptions.SeaweedFS}, but it is '{s3.Type}'."
        : s3.Port is < 1 or > ushort.MaxValue ? $"The port must be from 1 to 65535, but it is {s3.Port}."
        : !BucketRegex().IsMatch(s3.Bucket)
            ? $"Invalid bucket '{s3.Bucket}': use 3 to 63 characters of a-z, 0-9 and '-', starting and ending with a letter or digit."
        : null;

    private static string? ValidateRelease(K3sRelease release) =>
        !VersionRegex().IsMatch(release.Version) ? $"'{release.Version}' is not a version of K3s, such as v1.34.3+k3s1."
        : release.Checksums.Count == 0 || !release.Checksums.All(checksum => ChecksumRegex().IsMatch(checksum ?? ""))
            ? "The checksum must be a SHA-256: 64 characters of 0-9 and a-f. The K3s release has it in sha256sum-ARCH.txt."
        : release.Source is null or ['/', ..]
        || (
            Uri.TryCreate(release.Source, UriKind.Absolute, out var url)
            && url is { Scheme: "http" or "https", UserInfo: "", Query: "" }
        )
            ? null
        : "The source must be an absolute path on the nodes, or an HTTP or HTTPS URL. Viewers can read it, so it cannot have a password or a query.";

    [GeneratedRegex(@"\A[a-z0-9][a-z0-9_-]{0,62}\z")]
    private static partial Regex NameRegex();

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9_.-]{1,62}\z")]
    private static partial Regex VolumeNameRegex();

    [GeneratedRegex(@"\A[a-z0-9][a-z0-9-]{1,61}[a-z0-9]\z")]
    private static partial Regex BucketRegex();

    [GeneratedRegex(@"\Av\d+\.\d+\.\d+(-rc\d+)?\+k3s\d+\z")]
    private static partial Regex VersionRegex();

    [GeneratedRegex(@"\A[0-9a-f]{64}\z")]
    private static partial Regex ChecksumRegex();
}
