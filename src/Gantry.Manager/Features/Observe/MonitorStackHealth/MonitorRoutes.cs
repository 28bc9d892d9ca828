using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.NodeOperations;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Observe.MonitorStackHealth;

/// <summary>The API route for the state of the monitor stack.</summary>
internal sealed class MonitorRoutes(
    StateStore store,
    NodeClient nodeClient,
    ClusterCertificateAuthority authority,
    Func<IReadOnlyList<string>> managers,
    TimeProvider time
) : IApiRoutes
{
    private const int MaxOutputBytes = 256 << 10;

    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(15);

    public void Map(ApiRouteTable routes) =>
        routes.MapRead(
            MonitorApi.GetStatus,
            "Asks the Prometheus of the monitor stack whether each part of it works.",
            async (_, ct) => new MonitorStatus(await CheckAsync(ct), managers(), authority.CertificatePem)
        );

    private async Task<IReadOnlyList<MonitorPart>> CheckAsync(CancellationToken ct)
    {
        var state = store.Current;
        return state.FindStack(MonitorStatus.Stack) is null
            ? []
            : MonitorEvaluator.Evaluate(state, await QueryAsync(state, ct));
    }

    // In the container, because a manager without a worker cannot reach the addresses of tasks.
    private async Task<MonitorObservations> QueryAsync(Snapshot state, CancellationToken ct)
    {
        if (
            state.FindService(MonitorStatus.Stack, MonitorEvaluator.Prometheus) is not { } service
            || state.GetTasks(service.Id).FirstOrDefault(task => task.IsInService) is not { } prometheus
        )
            return MonitorObservations.FromFailure("it is not running.");

        using var timeoutCts = new CancellationTokenSource(QueryTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        var buffer = new byte[MaxOutputBytes];
        using var output = new MemoryStream(buffer);
        try
        {
            string[] command =
            [
                "promtool",
                "query",
                "instant",
                "-o",
                "json",
                "http://127.0.0.1:9090",
                MonitorObservations.Query,
            ];
            return
                await TaskCommandRunner.RunAsync(nodeClient, prometheus, command, output, linkedCts.Token)
                    is { } failure
                ? MonitorObservations.FromFailure(failure)
                : MonitorObservations.Parse(buffer.AsSpan(0, (int)output.Position));
        }
        catch (Exception ex)
            when (ex
                    is NodeOperationException
                        or WorkerConnectionException
                        or IOException
                        or JsonException
                        or NotSupportedException
            )
        {
            return MonitorObservations.FromFailure(ex.Message);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return MonitorObservations.FromFailure($"it did not respond within {QueryTimeout.TotalSeconds:0} s.");
        }
    }
}
