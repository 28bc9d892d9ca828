using System.Text.RegularExpressions;
using Gantry.Model.Provisioning;

namespace Gantry.Manager.Features.Cluster.Provisioning;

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
    public static string? FindFixedSetting(ProvisionedResource resource, ResourceSpec next)
    {
        var current = resource.Spec;
        if (HasOneNode(resource.Kind) && !current.Nodes.SequenceEqual(next.Nodes))
            return "node";
        if (current.S3?.Type != next.S3?.Type)
            return "type";
        if (current.IsHighlyAvailable != next.IsHighlyAvailable)
            return "high availability";
        if (!resource.Members.Any(member => member.IsJoined))
            return null;
        if (current.Folder != next.Folder)
            return "folder";
        if (current.Release?.Version != next.Release?.Version)
            return "version";
        return null;
    }

    private static bool HasOneNode(ResourceKind kind) => kind is ResourceKind.Volume or ResourceKind.S3;

    private static string? ValidateName(ResourceKind kind, string name)
    {
        var isVolume = kind == ResourceKind.Volume;
        if (isVolume && !VolumeNameRegex().IsMatch(name))
            return $"Invalid name '{name}': use 2 to 63 letters, digits, '_', '-' and '.', starting with a letter or digit.";
        if (!isVolume && !NameRegex().IsMatch(name))
            return $"Invalid name '{name}': use at most 63 characters of a-z, 0-9, '_' and '-', starting with a letter or digit.";
        return null;
    }

    private static string? ValidateMembers(ResourceKind kind, ResourceSpec spec)
    {
        var isStore = kind == ResourceKind.S3;
        var isK3s = kind == ResourceKind.K3s;
        var hasS3 = spec.S3 is not null;
        var hasRelease = spec.Release is not null;
        if (spec.Folder is not null && kind != ResourceKind.Volume)
            return "Only a shared volume has 'folder'.";
        if (hasS3 != isStore)
            return "An S3 store needs 's3', and no other resource has it.";
        if (hasRelease != isK3s)
            return "A K3s cluster needs 'release', and no other resource has it.";
        if (spec.IsHighlyAvailable && !isK3s)
            return "Only a K3s cluster has 'isHighlyAvailable'.";
        if (spec.Manifest is { } manifest && !NameRegex().IsMatch(manifest))
            return $"'{manifest}' is not the name of a manifest.";
        return null;
    }

    private static string? ValidateNodes(ResourceKind kind, ResourceSpec spec)
    {
        if (spec.Nodes.Any(string.IsNullOrEmpty))
            return "The name of a node is empty.";
        if (HasOneNode(kind) && spec.Nodes.Count != 1)
            return "It needs exactly one node.";
        if (spec.Nodes.Count is 0 or > MaxNodes)
            return $"It needs 1 to {MaxNodes} nodes.";
        if (spec.IsHighlyAvailable && spec.Nodes.Count < HighAvailabilityServers)
            return $"High availability needs at least {HighAvailabilityServers} nodes.";
        return null;
    }

    private static string? ValidateS3(S3StoreOptions s3)
    {
        if (s3.Type is not (null or S3StoreOptions.MinIO or S3StoreOptions.SeaweedFS))
            return $"The type must be {S3StoreOptions.MinIO} or {S3StoreOptions.SeaweedFS}, but it is '{s3.Type}'.";
        if (s3.Port is < 1 or > ushort.MaxValue)
            return $"The port must be from 1 to 65535, but it is {s3.Port}.";
        if (!BucketRegex().IsMatch(s3.Bucket))
            return $"Invalid bucket '{s3.Bucket}': use 3 to 63 characters of a-z, 0-9 and '-', starting and ending with a letter or digit.";
        return null;
    }

    private static string? ValidateRelease(K3sRelease release)
    {
        if (!VersionRegex().IsMatch(release.Version))
            return $"'{release.Version}' is not a version of K3s, such as v1.34.3+k3s1.";
        if (release.Checksums.Count == 0 || !release.Checksums.All(checksum => ChecksumRegex().IsMatch(checksum ?? "")))
            return "The checksum must be a SHA-256: 64 characters of 0-9 and a-f. The K3s release has it in sha256sum-ARCH.txt.";
        if (release.Source is { } source && !source.StartsWith('/') && !IsPlainUrl(source))
            return "The source must be an absolute path on the nodes, or an HTTP or HTTPS URL. Viewers can read it, so it cannot have a password or a query.";
        return null;
    }

    private static bool IsPlainUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", UserInfo: "", Query: "" };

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
