using Gantry.Manager.Changes;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.NodeOperations;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Planning.Explaining;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Apps.Tasks;

/// <summary>Adds the last lines of output to explanations, if the worker delivers them in time.</summary>
internal sealed class ExplanationBuilder(StateStore store, NodeClient nodeClient, TimeProvider time)
{
    private const int TailLines = 10;

    // A user is waiting for the response, and the log lines are optional.
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(1);

    public Task<Explanation> ExplainTaskAsync(HttpContext http, CancellationToken ct)
    {
        var state = store.Current;
        var task = state.ResolveTask(http.GetRouteText("task"));
        var explanation = TaskExplainer.Explain(state, task, time.GetUtcNow()) with
        {
            Subject = TaskSlotQueries.GetName(state, task),
        };
        return WithLinesAsync(explanation, task.State >= TaskState.Starting ? task : state.FindPredecessor(task), ct);
    }

    public Task<Explanation> ExplainServiceAsync(HttpContext http, CancellationToken ct)
    {
        var state = store.Current;
        var service = state.ResolveService(http.GetRouteText("service"));
        var (explanation, task) = ServiceExplainer.Explain(state, service, time.GetUtcNow());

        return WithLinesAsync(explanation, task, ct);
    }

    private async Task<Explanation> WithLinesAsync(Explanation explanation, ServiceTask? task, CancellationToken ct)
    {
        if (task is null || !TaskLogReader.HasOutput(task))
            return explanation;

        var lines = new List<string>();
        using var timeoutCts = new CancellationTokenSource(RequestTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            await foreach (
                var line in new TaskLogReader(store, nodeClient).ReadAsync(
                    task,
                    new TaskLogOptions(Tail: TailLines),
                    linkedCts.Token
                )
            )
                lines.Add(line.Text);
        }
        catch (Exception ex)
            when (ex is NodeOperationException or IOException
                || (ex is OperationCanceledException && !ct.IsCancellationRequested)
            )
        {
            // The explanation is useful without the log lines.
        }

        return explanation with
        {
            LastLogLines = [.. lines.TakeLast(TailLines)],
        };
    }
}
