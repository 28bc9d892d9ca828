using Gantry.Model.Backups;

namespace Gantry.Model.Provisioning;

/// <summary>The secrets of a resource. They are stored only in encrypted form.</summary>
public sealed record ResourceCredentials
{
    /// <summary>Lets a Swarm worker or a K3s agent join.</summary>
    public string? JoinToken { get; init; }

    /// <summary>Lets a K3s server join.</summary>
    public string? ServerToken { get; init; }

    public string? Kubeconfig { get; init; }

    public S3Credentials? S3 { get; init; }

    public override string ToString() => nameof(ResourceCredentials);
}
