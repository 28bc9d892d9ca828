using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Leadership;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Cluster.NodeOperations;

/// <summary>Starts the operations that are due, each in a task of its own, and stops those that have ended.</summary>
internal sealed partial class NodeOperationLoop(
    StateStore store,
    IEnumerable<INodeOperationHandler> handlers,
    NodeClient client,
    DataKeyCipher cipher,
    IdGenerator ids,
    TimeProvider time,
    ILogger<NodeOperationLoop> log
) : SnapshotLoop(store, time, log)
{
    /// <summary>How often deadlines and retry times are checked. Everything else is a change of the store.</summary>
    private static readonly TimeSpan TimerInterval = TimeSpan.FromMilliseconds(250);

    private readonly ILogger _log = log;
    private readonly Dictionary<int, (Task Task, CancellationTokenSource Cts)> _attempts = [];

    // The attempts of operations that have ended must stop.
    protected override bool RunsDuringRestore => true;

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        await StopAttemptsAsync(id => state.FindOperation(id) is not { State: NodeOperationState.Running });
        var active = state.GetAll<NodeOperation>().Where(operation => operation.IsActive).ToList();
        foreach (var operation in active)
            await AdvanceAsync(state, operation, ct);
        return active.Count == 0 ? null : TimerInterval;
    }

    protected override Task StopAsync() => StopAttemptsAsync(_ => true);

    private static NodeOperationException? ToFailure(Exception exception) =>
        exception switch
        {
            NodeOperationException failure => failure,
            ApiProblemException { Problem: var problem } => new(
                string.Join(' ', [problem.Detail, .. problem.Problems ?? []])
            ),
            ChangeRefusedException refused => new(ChangeResponseMapper.Describe(refused.Refusal).Replace('\n', ' ')),
            SecretsLockedException or WorkerConnectionException or StoreUnavailableException => new(exception.Message)
            {
                IsTransient = true,
            },
            _ => null,
        };

    // Waits for each, so that a rollback never runs beside the attempt that it undoes.
    private async Task StopAttemptsAsync(Func<int, bool> hasEnded)
    {
        foreach (
            var (id, attempt) in _attempts.Where(pair => hasEnded(pair.Key) || pair.Value.Task.IsCompleted).ToList()
        )
        {
            await attempt.Cts.CancelAsync();
            await attempt.Task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            attempt.Cts.Dispose();
            _attempts.Remove(id);
        }
    }

    private async Task AdvanceAsync(Snapshot state, NodeOperation operation, CancellationToken ct)
    {
        var decision = NodeOperationDecision.Decide(state, operation, Time.GetUtcNow());
        if (
            decision is NodeOperationDecision.Wait
            || (decision is NodeOperationDecision.Run && _attempts.ContainsKey(operation.Id))
        )
            return;

        if (
            await Store.UpdateAsync(tx => Apply(tx, operation.Id), ct) is { } started
            && !_attempts.ContainsKey(started.Id)
        )
        {
            var cts = CancellationTokenSource.CreateLinkedTokenSource(ct);
            _attempts[started.Id] = (RunAsync(started, cts.Token), cts);
        }
    }

    /// <summary>Decides again, because a user or an attempt may have changed the operation.</summary>
    /// <returns>The operation, if an attempt should run.</returns>
    private NodeOperation? Apply(Transaction tx, int id)
    {
        if (tx.State.FindOperation(id) is not { IsActive: true } operation)
            return null;

        var now = Time.GetUtcNow();
        switch (NodeOperationDecision.Decide(tx.State, operation, now))
        {
            case NodeOperationDecision.Run when !operation.DependsOn.Any(_attempts.ContainsKey):
                operation = operation with
                {
                    State = NodeOperationState.Running,
                    StartedAt = operation.StartedAt ?? now,
                };
                tx.Put(operation);
                return operation;
            case NodeOperationDecision.Fail(var problem):
                NodeOperationTransitions.Fail(tx, operation, problem, now);
                return null;
            case NodeOperationDecision.Delete:
                tx.Remove(operation);
                return null;
            default:
                return null;
        }
    }

    // If the result cannot be stored, the operation stays running and gets another attempt.
    private async Task RunAsync(NodeOperation operation, CancellationToken ct)
    {
        await Task.Yield();
        NodeOperationException? failure = null;
        try
        {
            var handler = handlers.FirstOrDefault(candidate => candidate.CanRun(operation.Type))
                ?? throw new NodeOperationException("A newer version of Gantry has queued it. Upgrade this manager.");
            await handler.RunAsync(new NodeOperationAttempt(operation, Store, client, ids, Time), ct);
        }
        catch (Exception ex) when (!ct.IsCancellationRequested)
        {
            // Loop boundary: one operation must not stop the others.
            if ((failure = ToFailure(ex)) is null)
                LogFailed(operation.Id, ex);
            failure ??= new NodeOperationException($"Internal error: {ex.Message}") { IsTransient = true };
            failure = Redact(operation, failure);
        }

        await Store.UpdateAsync(
            tx => NodeOperationTransitions.RecordAttempt(tx, operation.Id, failure, Time.GetUtcNow()),
            ct
        );
    }

    // The failure of a backup or a drill quotes the command that has run in a container.
    private NodeOperationException Redact(NodeOperation operation, NodeOperationException failure)
    {
        var state = Store.Current;
        var containers = state
            .Services.Where(service =>
                $"/{operation.Subject}_".Contains($"/{service.Stack}_", StringComparison.Ordinal)
            )
            .Select(service => service.Container);
        return
            SecretRedactor.TryCreate(state, cipher, containers)?.Redact(failure.Message) is { } text
            && text != failure.Message
            ? new NodeOperationException(text) { IsTransient = failure.IsTransient }
            : failure;
    }

    [LoggerMessage(LogLevel.Error, "Operation {Id} failed unexpectedly")]
    private partial void LogFailed(int id, Exception failure);
}
