using Gantry.Model.Ingress;

namespace Gantry.Wire;

/// <summary>
/// Stands for the lists of <see cref="Assignments"/> that grow with the cluster. Each member changes the list of the same name
/// from the session's previous messages; null means unchanged.
/// </summary>
public sealed record AssignmentDeltas
{
    public ListDelta<AssignedNetwork>? Networks { get; init; }

    public ListDelta<AssignedPortRoute>? Routes { get; init; }

    public ListDelta<string>? ImagesToKeep { get; init; }

    public ListDelta<string>? SpareImages { get; init; }

    /// <summary>Set together with <see cref="Assignments.Ingress"/>, whose own list is then empty. So are the next two.</summary>
    public ListDelta<IngressBackendService>? IngressServices { get; init; }

    public ListDelta<IngressCertificate>? IngressCertificates { get; init; }

    public ListDelta<IngressPortConflict>? IngressPorts { get; init; }
}
