using System.Text.Json;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Model.Api;
using Gantry.Model.Importing;
using Gantry.Model.NodeOperations;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Cluster.Imports;

/// <summary>Takes over one group of stacks. If it does not succeed, the rollback that was queued with it hands them back.</summary>
internal sealed class ImportHandler(
    ImportPlanReader plans,
    ImportPreparer preparer,
    StackDeployer stacks,
    VolumeCopyInspector volumes,
    DataKeyCipher cipher,
    TimeProvider time
) : INodeOperationHandler
{
    /// <summary>Swarm forgets <c>depends_on</c>, so a service may fail until another one has started.</summary>
    private const int MaxDeploys = 3;

    /// <summary>The services are down meanwhile.</summary>
    private static readonly TimeSpan DeployTimeout = TimeSpan.FromMinutes(10);

    public bool CanRun(NodeOperationType type) => type == NodeOperationType.Import;

    public async Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        if (attempt.Operation.SealedInput is null)
            await PrepareAsync(attempt, ct);

        var import = attempt.State.FindByName<StackImport>(attempt.Operation.Subject)!;
        if (!import.IsMoved)
        {
            foreach (var stage in import.GetStopOrder())
                await attempt.SuspendAsync(import, stage, ct);
            await attempt.MoveUnnamedVolumesAsync(import, ct);
            await attempt.UpdateAsync(change => change.Tx.Put(import with { IsMoved = true }), ct);
        }

        if (import.Nodes.Any(node => attempt.State.Find(node) is null))
            throw new NodeOperationException("A node on which the services ran was removed from the cluster.");

        await ChooseCopiesAsync(attempt, import, ct);
        var files = JsonSerializer.Deserialize(
            cipher.Open(attempt.Operation.SealedInput),
            ApiJsonContext.Default.ImportPlanGroup
        )!;
        await attempt.LogAsync($"Deploying {string.Join(", ", import.Stacks)}.", ct);
        await DeployAsync(attempt, files.Stacks, ct);
        await attempt.ReleaseUnnamedVolumesAsync(import, ct);
    }

    // Swarm leaves an old copy of a volume on every node where the service has ever run.
    private static void ChooseCopies(ChangeContext change, StackImport import)
    {
        foreach (var uses in import.Volumes.GroupBy(volume => volume.Name))
        {
            var state = change.Tx.State;
            if (
                uses.ToList() is not [var used]
                || state.FindVolume(used.Name)?.FindHome(used.NodeId) is not null
                || state.FindCopies(used.Name) is [{ IsUsable: true }]
            )
                continue;
            if (
                state.Find(used.NodeId) is { } node
                && VolumeHomeOperations.Use(change, used.Name, node, from: null) is { } problem
            )
                throw new NodeOperationException(problem) { IsTransient = true };
        }
    }

    // Plans again, because a task that has restarted since has other unnamed volumes.
    private async Task PrepareAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        var input = attempt.Operation.Import!;
        var node = attempt.State.Find(attempt.NodeId)
            ?? throw new NodeOperationException("Its node was removed from the cluster.");
        var current = await plans.ReadAsync(input.Source, node, input.Stacks, ct);
        if (current is not [var plan] || plan.ComputeFingerprint() != input.Fingerprint)
            throw new NodeOperationException(
                $"The services have changed since the plan was made. Import again. {string.Join(' ', current.SelectMany(group => group.Summary.Problems))}".Trim()
            );

        await attempt.SendForUnnamedVolumesAsync(
            plan.Record,
            unnamed => new NodeCommand.MoveVolumeFiles(unnamed, IsReverse: false, IsDryRun: true),
            ct
        );
        await preparer.PrepareAsync(attempt, plan, ct);
        if (plan.Record.Source == ImportSource.Swarm)
            await attempt.SendForUnnamedVolumesAsync(
                plan.Record,
                unnamed => new NodeCommand.HoldVolumes(ImportSteps.GetContainers(unnamed)),
                ct
            );

        var files = cipher.Seal(
            JsonSerializer.SerializeToUtf8Bytes(plan.Summary, ApiJsonContext.Default.ImportPlanGroup)
        );
        await attempt.UpdateAsync(
            change =>
            {
                change.Tx.Put(plan.Record with { Batch = attempt.Operation.Batch });
                change.Tx.Put(change.Tx.State.FindOperation(attempt.Operation.Id)! with { SealedInput = files });
            },
            ct
        );
    }

    private async Task ChooseCopiesAsync(NodeOperationAttempt attempt, StackImport import, CancellationToken ct)
    {
        if (import.Volumes.Count == 0)
            return;

        await volumes.RefreshAsync([.. import.Volumes.Select(volume => volume.Name).Distinct()], ct);
        await attempt.UpdateAsync(change => ChooseCopies(change, import), ct);
    }

    private async Task DeployAsync(
        NodeOperationAttempt attempt,
        IReadOnlyList<ImportPlanStack> files,
        CancellationToken ct
    )
    {
        using var timeoutCts = new CancellationTokenSource(DeployTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            await Task.WhenAll(files.Select(stack => DeployAsync(attempt, stack, linkedCts.Token)));
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            var waiting = files
                .SelectMany(stack => attempt.State.GetDeployments(stack.Name).TakeLast(1))
                .SelectMany(deployment => deployment.Services)
                .Select(service => service.Blocked)
                .OfType<string>();
            throw new NodeOperationException(
                $"The services did not start within {DeployTimeout.TotalMinutes:0} minutes. {string.Join(' ', waiting)}".Trim()
            );
        }
    }

    private async Task DeployAsync(NodeOperationAttempt attempt, ImportPlanStack stack, CancellationToken ct)
    {
        var request = new DeployRequest(stack.Bundle, Message: $"Imported by operation {attempt.Operation.Id}");
        var import = new DeployInput(request, new DeployCause.Import());
        for (var count = 1; await stacks.DeployAsync(stack.Name, import, attempt.Caller, ct) is { } problem; count++)
        {
            if (count == MaxDeploys)
                throw new NodeOperationException($"Stack {stack.Name} did not start in Gantry: {problem}");
            await attempt.LogAsync($"Deploying {stack.Name} again: {problem}", ct);
        }

        await attempt.UpdateAsync(change => LetReplicasMove(change.Tx, stack.Name), ct);
    }

    // They could move before the import, and their owner may rely on that. A condition asks for a choice.
    private static void LetReplicasMove(Transaction tx, string stack)
    {
        foreach (var service in tx.State.GetServices(stack).Where(service => service.FileSpec.Replicas > 1).ToList())
            tx.Put(service with { PinsReplicas = false });
    }
}
