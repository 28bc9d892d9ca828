using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Importing;
using Gantry.Model.NodeOperations;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Imports;

/// <summary>The API routes that import from Swarm or Compose, and hand back.</summary>
internal sealed class ImportRoutes(StateStore store, ImportPlanReader plans, IdGenerator ids, TimeProvider time)
    : IApiRoutes
{
    /// <summary>Each group has two operations and an event, and all are queued in one transaction.</summary>
    private const int MaxGroups = 40;

    private static readonly TimeSpan GroupTimeout = TimeSpan.FromMinutes(30);

    public void Map(ApiRouteTable routes)
    {
        routes.MapMutation(
            ImportApi.Start,
            CreateMetadata(
                "Reads what Swarm or Compose runs, and queues the operations that take it over. A dry run returns the files and the plan."
            ),
            ImportAsync
        );
        routes.MapMutation(
            ImportApi.Undo,
            CreateMetadata("Queues the operations that hand imported stacks back."),
            UndoAsync
        );
    }

    private static RouteMetadata CreateMetadata(string summary) =>
        new(AccessLevel.Admin, summary) { NeedsCurrentState = true };

    private static ImportRequest Read(MutatingApiRequest<ImportRequest> request)
    {
        request.RejectPrecondition("An import");
        return request.ReadBody();
    }

    /// <returns>Null if no operation works on the import.</returns>
    public static string? DescribeActive(Snapshot state, StackImport import) =>
        state.GetLatestBatch(import.Subject).Find(operation => operation.IsActive) is { } active
            ? $"Operation {active.Id} is still working on {import.Stacks[0]}. Wait for it, or cancel it."
            : null;

    private static void RequireIdle(Snapshot state, StackImport import)
    {
        if (DescribeActive(state, import) is { } problem)
            throw ApiProblemFactory.CreateConflict(problem);
    }

    private static int EnqueueImports(ChangeContext change, List<PlannedImport> groups)
    {
        var batch = new NodeOperationBatch(change);
        NodeOperation? previous = null;
        foreach (var (index, group) in groups.Index())
        {
            var record = group.Record;
            RequireIdle(change.Tx.State, record);
            var import = batch.Add(
                NodeOperationType.Import,
                record.Subject,
                record.NodeId,
                GroupTimeout * (index + 1),
                operation =>
                    operation with
                    {
                        DependsOn = previous is null ? [] : [previous.Id],
                        Import = new(record.Source, record.Stacks, group.ComputeFingerprint()),
                    }
            );
            batch.Add(
                NodeOperationType.UndoImport,
                record.Subject,
                record.NodeId,
                UndoImportHandler.Timeout,
                operation => operation with { DependsOn = [import.Id], IsRollback = true }
            );
            change.RecordEvent(
                ImportEventType.Requested,
                $"{change.Actor} requested the import of {string.Join(", ", record.Stacks)} from {record.Source}."
            );
            previous = import;
        }

        return batch.Id;
    }

    private static ImportPlan EnqueueUndo(ChangeContext change, ImportRequest request)
    {
        var (state, names) = (change.Tx.State, request.Stacks ?? []);
        var node = state.ResolveNode(request.Node);
        var known = state
            .GetAll<StackImport>()
            .Where(import => import.Source == request.Source && import.NodeId == node.Id)
            .ToList();
        var imports = known.FindAll(import => names.Count == 0 || import.Stacks.Intersect(names).Any());
        if (imports.Count == 0 || names.Except(imports.SelectMany(import => import.Stacks)).Any())
            throw ApiProblemFactory.CreateNotFound(
                $"There is no such import to undo. Imported from {request.Source} on node {node.Name}: {(known.Count == 0 ? "nothing" : string.Join(", ", known.SelectMany(import => import.Stacks)))}."
            );

        var batch = new NodeOperationBatch(change);
        foreach (var import in imports)
        {
            RequireIdle(state, import);
            if (names.Count > 0 && import.Stacks.Except(names).Any())
                throw ApiProblemFactory.CreateRefused(
                    $"These stacks were imported together. Name all of them: {string.Join(' ', import.Stacks)}"
                );
            if (
                import is { IsMoved: true, IsHandedBack: false }
                && UndoImportHandler.FindMovedData(state, import) is { } problem
            )
                throw ApiProblemFactory.CreateRefused(problem);

            batch.Add(NodeOperationType.UndoImport, import.Subject, import.NodeId, UndoImportHandler.Timeout);
            change.RecordEvent(
                ImportEventType.UndoRequested,
                $"{change.Actor} requested that {string.Join(", ", import.Stacks)} be handed back to {import.Source}."
            );
        }

        return new ImportPlan(imports.ConvertAll(DescribeUndo), Fingerprint: "", batch.Id);
    }

    private static ImportPlanGroup DescribeUndo(StackImport import) =>
        new(
            [],
            [
                $"Remove {string.Join(", ", import.Stacks)} from Gantry, and keep the volumes.",
                $"Start {string.Join(", ", import.Services.Select(service => service.Name))} in {import.Source}, as they were before the import, with the current data.",
            ],
            [.. import.Services.Select(service => service.GetUndoWarning()).OfType<string>()],
            []
        );

    private async Task<ImportPlan> ImportAsync(MutatingApiRequest<ImportRequest> request)
    {
        var groups = await ReadPlanAsync(Read(request), request.Aborted);
        var plan = new ImportPlan(
            groups.ConvertAll(group => group.Summary),
            StableHash.ComputeSha256Hex(string.Concat(groups.Select(group => group.ComputeFingerprint())))
        );
        if (request.IsDryRun)
            return plan;

        if (plan.Groups.SelectMany(group => group.Problems).ToList() is { Count: > 0 } problems)
            throw problems is [var only]
                ? ApiProblemFactory.CreateRefused(only)
                : ApiProblemFactory.CreateRefused(problems);
        if (Read(request).Fingerprint is { } seen && seen != plan.Fingerprint)
            throw ApiProblemFactory.CreateConflict(
                "The services have changed since the plan was made. Nothing was changed. Import again."
            );
        if (groups.Count > MaxGroups)
            throw ApiProblemFactory.CreateRefused(
                $"At most {MaxGroups} groups of stacks can be imported at once. Name some of them."
            );

        var batch = await store.UpdateAsync(
            tx => EnqueueImports(CreateChange(tx, request), groups),
            dryRun: false,
            request.Aborted
        );
        return plan with { Batch = batch };
    }

    private Task<List<PlannedImport>> ReadPlanAsync(ImportRequest request, CancellationToken ct) =>
        plans.ReadAsync(request.Source, store.Current.ResolveNode(request.Node), request.Stacks ?? [], ct);

    private async Task<ImportPlan> UndoAsync(MutatingApiRequest<ImportRequest> request)
    {
        var undo = Read(request);
        if (undo.Fingerprint is not null)
            throw ApiProblemFactory.CreateRefused("An undo has no fingerprint.");

        var plan = await store.UpdateAsync(
            tx => EnqueueUndo(CreateChange(tx, request), undo),
            request.IsDryRun,
            request.Aborted
        );
        return request.IsDryRun ? plan with { Batch = null } : plan;
    }

    private ChangeContext CreateChange(Transaction tx, MutatingApiRequest request) =>
        new(tx, request.Actor, time.GetUtcNow(), ids);
}
