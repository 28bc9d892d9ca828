using Gantry.Model.Ingress;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Ingress;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.StateFiles;
using Gantry.Worker.Tasks;
using Gantry.Worker.Volumes;

namespace Gantry.Worker.Session;

/// <summary>Hands each part of the manager's assignments to the part of the worker that carries it out.</summary>
internal sealed class AssignmentApplier(
    NodeNetworkProvisioner networkProvisioner,
    NodeVolumeProvisioner volumeProvisioner,
    NodeTaskReconciler tasks,
    ServiceDiscoveryReconciler discovery,
    MeshReconciler mesh,
    IngressProcessSupervisor ingress,
    ImageGarbageCollector images,
    AssignedVolumeRemover volumeRemover,
    SavedSecretStore secrets,
    WorkerStateFiles stateFiles
)
{
    /// <summary>The newest version whose routes the kernel and the ingress have.</summary>
    public long AppliedVersion => ingress.GetAppliedVersion(discovery.AppliedVersion);

    /// <summary>One of these completes when <see cref="AppliedVersion"/> may have changed.</summary>
    public Task[] GetAppliedChanges() => [discovery.AppliedChange, ingress.AppliedChange];

    /// <summary>Applies all but the routes, which follow with <see cref="ApplyRoutes"/>.</summary>
    /// <param name="version">Counted over all sessions of this process.</param>
    public async Task ApplyAsync(Assignments assignments, long version, CancellationToken ct)
    {
        // Apply networks and other requirements before the tasks that need them.
        if (assignments.Networks is { } networks)
            networkProvisioner.Assign(networks);
        if (assignments.Volumes is { } volumes)
            volumeProvisioner.Assign(volumes);
        images.SetRetainedImages(assignments.ImagesToKeep, assignments.SpareImages);
        volumeRemover.Assign(assignments.VolumesToRemove);
        if (assignments.Ingress is { } routed)
        {
            ingress.Follow(routed, version);
            stateFiles.Save(routed);
        }

        secrets.Follow(assignments);
        await tasks.PostAsync(new NodeTaskReconcilerMessage.AssignmentsReceived(assignments), ct);
        await mesh.FollowAsync(assignments.Mesh, ct);
    }

    /// <inheritdoc cref="ApplyAsync" path="/param"/>
    public void ApplyRoutes(Assignments assignments, long version) =>
        discovery.Follow(assignments with { Version = version });

    /// <summary>Gives up what a node must not have after the manager has refused it.</summary>
    public async Task HandleRefusalAsync(WorkerConnectionException failure, long term, CancellationToken ct)
    {
        // WireGuard sends a node's traffic to whichever machine last used its key.
        if (failure.IsClone)
            await mesh.FollowAsync(new AssignedMesh(IsEncrypted: false, Nodes: []), ct);
        if (!failure.IsRevoked)
            return;
        var nothing = new Assignments(term, Version: 0, IsFull: true, Tasks: [], Gone: []);
        secrets.Follow(nothing);
        stateFiles.Save(IngressConfig.None);
        await tasks.PostAsync(new NodeTaskReconcilerMessage.AssignmentsReceived(nothing), ct);
    }
}
