using Gantry.Model.Provisioning;
using Gantry.Model.Stacks;

namespace Gantry.Model.Api;

/// <summary>A shared volume, S3 store, Swarm or K3s cluster as returned by the API. It contains no secret.</summary>
/// <param name="State"><c>provisioning</c>, <c>ready</c>, <c>drifted</c>, <c>failed</c> or <c>removing</c>.</param>
/// <param name="Problem">Why it has failed or drifted, or what it waits for.</param>
/// <param name="Servers">The nodes of the spec that are not only workers or agents.</param>
/// <param name="Version">The ETag, for <c>If-Match</c>.</param>
/// <param name="Batch">The operations that are in progress, or null.</param>
public sealed record ResourceItem(
    ResourceKind Kind,
    string Name,
    string State,
    string? Problem,
    ResourceSpec Spec,
    IReadOnlyList<string> Servers,
    int Version,
    int? Batch,
    DateTimeOffset CreatedAt
)
{
    public const string Provisioning = "provisioning";
    public const string Ready = "ready";
    public const string Drifted = "drifted";
    public const string Failed = "failed";
    public const string Removing = "removing";
}

/// <summary>Body of <c>POST /v1/swarms/{resource}/stacks</c>.</summary>
public sealed record SwarmDeployRequest(string Stack, Bundle Bundle);

/// <summary>How to reach an S3 store.</summary>
/// <param name="Endpoint">The URL for processes on any node.</param>
public sealed record S3AccessItem(
    string Endpoint,
    string Region,
    string Bucket,
    string AccessKeyId,
    string SecretAccessKey
);

/// <summary>The kubeconfig of a K3s cluster's administrator, as YAML.</summary>
public sealed record KubeconfigItem(string Kubeconfig);
