using Gantry.Manager.BlobStorage;
using Gantry.Manager.Leadership;
using Gantry.Model.ProjectFiles;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>Deletes the project files that no revision of a stack or a service mounts any more.</summary>
internal sealed class ProjectTreeExpiryLoop(
    StateStore store,
    PushLeases leases,
    TimeProvider time,
    ILogger<ProjectTreeExpiryLoop> log
) : SnapshotLoop(store, time, log)
{
    /// <summary>The time between two checks while the store keeps changing.</summary>
    protected override TimeSpan MinInterval => TimeSpan.FromSeconds(5);

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        if (FindUnused(state).Count + FindUnusedAnswers(state).Count > 0)
            leases.Collect(await Store.UpdateAsync(RemoveUnused, ct));
        return null;
    }

    /// <returns>The blobs of the removed trees.</returns>
    private static List<string> RemoveUnused(Transaction tx)
    {
        foreach (var answers in FindUnusedAnswers(tx.State).TakeWhile(_ => !tx.IsFull))
            tx.Remove(answers);

        List<string> blobs = [];
        foreach (var tree in FindUnused(tx.State).TakeWhile(_ => !tx.IsFull))
        {
            tx.Remove(tree);
            blobs.AddRange(tree.GetBlobs());
        }

        return blobs;
    }

    private static List<StoredProjectTree> FindUnused(Snapshot state) =>
        [
            .. state
                .GetAll<StoredProjectTree>()
                .GroupBy(tree => tree.Stack)
                .Where(trees => !HasLeftVolumes(state, trees.Key))
                .SelectMany(trees =>
                    trees.ExceptBy(state.GetStoredMounts(trees.Key).SelectMany(mount => mount.GetTrees()), tree =>
                        tree.Digest
                    )
                )
                .Where(tree => !IsOfIdleVolume(state, tree)),
        ];

    // Such as that of a service that only 'gantry run' starts.
    private static bool IsOfIdleVolume(Snapshot state, StoredProjectTree tree) =>
        tree.Volume is { } volume
        && state.FindCopies(volume).Count > 0
        && state.GetStoredMounts(tree.Stack).All(mount => mount.Source != volume);

    // The next deploy of a removed stack must know which files its volumes have.
    private static bool HasLeftVolumes(Snapshot state, string stack) =>
        state.FindStack(stack) is null or { Revision: 0 }
        && state
            .Nodes.SelectMany(node => node.GetVolumeNames())
            .Any(name => ProjectVolumeName.Parse(name)?.Stack == stack);

    private static List<StoredFileAnswers> FindUnusedAnswers(Snapshot state) =>
        [
            .. state
                .GetAll<StoredFileAnswers>()
                .Where(answers => state.FindStack(answers.Stack) is null && !HasLeftVolumes(state, answers.Stack)),
        ];
}
