using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.NodeOperations;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.NodeOperations;

/// <summary>Tells how far the operations of one request have come. Pure.</summary>
internal static class OperationProgress
{
    private static readonly Dictionary<NodeOperationType, string> Phrases = new()
    {
        [NodeOperationType.BackUpVolumes] = "The backup of",
        [NodeOperationType.FailOverVolume] = "The failover of",
        [NodeOperationType.LoadDump] = "The load of the dump into",
        [NodeOperationType.MoveVolume] = "The move of",
        [NodeOperationType.Reboot] = "The reboot of node",
    };

    public static void ReportOperationProgress(this MutatingApiRequest request, int operation) =>
        request.ReportProgressAt(OperationApi.GetProgress.Bind($"{operation}"));

    public static ChangeProgress Read(Snapshot state, NodeOperation requested, Caller caller, DateTimeOffset now)
    {
        var batch = state.GetAll<NodeOperation>().Where(operation => operation.Batch == requested.Batch).ToList();
        var page = GetPage(state, requested);
        if (batch.Find(operation => operation.IsActive) is { } next)
            return DescribeActive(
                state,
                batch.Find(operation => operation.State == NodeOperationState.Running) ?? next
            ) with
            {
                Page = page,
            };

        var stopped = batch.FindAll(operation => operation.HasStopped);
        if (stopped is [var first, ..])
            return new ChangeProgress(
                ChangeProgressState.Failed,
                $"{Describe(state, first)} {(first.State == NodeOperationState.Cancelled ? "was cancelled" : "failed")}."
            )
            {
                Problems = [.. stopped.Select(operation => operation.Problem).OfType<string>().Distinct()],
                NextStep =
                    first.CanRetry && caller.Access >= AccessLevel.Admin
                        ? DataNextSteps.RetryOperation(first.Id)
                        : null,
                Page = page,
            };

        var done = $"{Describe(state, batch[^1])} is done.";
        var volumes = batch.SelectMany(operation => ListVolumes(state, operation)).ToList();
        var progress = VolumeUserProgress.Read(
            state,
            volumes,
            batch.Max(operation => operation.EndedAt) ?? now,
            now,
            done
        );
        return progress with { Page = progress.Page ?? page, NextStep = SuggestStart(state, volumes) };
    }

    /// <summary>Returns the subject of a sentence, such as <c>The reboot of node two</c>.</summary>
    public static string Describe(Snapshot state, NodeOperation operation)
    {
        var name = operation.Subject.Split('/')[^1];
        if (operation.Restore is { } restore)
            return $"The restore of {Wording.List(restore.Volumes)}";
        if (Phrases.TryGetValue(operation.Type, out var phrase))
            return $"{phrase} {name}";

        var node = operation.NodeId is { } id ? $" on node {state.GetNodeName(id)}" : "";
        return $"Operation {operation.Id} ({operation.Type} of {operation.Subject}{node})";
    }

    /// <summary>Returns the end of a sentence, such as <c>: 1 MiB of 3 MiB</c>; empty if nothing is being copied.</summary>
    public static string FormatCopied(TransferProgress? progress) =>
        progress is null
            ? ""
            : $": {ByteSizeFormatter.Format(progress.Bytes)} of {ByteSizeFormatter.Format(progress.TotalBytes)}";

    private static ChangeProgress DescribeActive(Snapshot state, NodeOperation operation)
    {
        var verb = operation.State == NodeOperationState.Running ? "is running" : "is queued";
        return new ChangeProgress(
            ChangeProgressState.Running,
            $"{Describe(state, operation)} {verb}{FormatCopied(operation.Progress)}."
        )
        {
            Problems = state.ToItem(operation).Message is { } message ? [message] : [],
        };
    }

    private static NextStep? SuggestStart(Snapshot state, List<string> volumes) =>
        volumes
            .Select(name => state.FindVolume(name)?.Stack)
            .OfType<string>()
            .FirstOrDefault(stack => state.FindStack(stack) is { IsStopped: true })
            is { } stopped
            ? NextSteps.StartStack(stopped, isPreparation: false)
            : null;

    private static IEnumerable<string> ListVolumes(Snapshot state, NodeOperation operation) =>
        operation.Restore?.Volumes
        ?? operation.Failover?.Volumes
        ?? state.Volumes.Where(volume => volume.Move?.Operation == operation.Id).Select(volume => volume.Name);

    private static string GetPage(Snapshot state, NodeOperation operation)
    {
        if (!operation.CopiesData)
            return operation.Type == NodeOperationType.Reboot
                ? $"nodes/{operation.Subject.Split('/')[^1]}"
                : "provisioning";

        var stack = ListVolumes(state, operation).Select(name => state.FindVolume(name)?.Stack).FirstOrDefault()
            ?? operation.RepositoryStack;
        return stack is null ? "volumes" : $"stacks/{stack}?tab=data";
    }
}
