using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using Gantry.Manager.BlobStorage;
using Gantry.Model.Managers;
using Gantry.Model.Threading;
using Gantry.Wire;
using Gantry.Worker.Session.Https;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Replication;

/// <summary>Keeps a follower's copy of the registry's blobs current, and gives a new leader those that it lacks.</summary>
internal sealed partial class BlobReplicator(
    BlobStore blobs,
    LeaderTracker tracker,
    HttpsManagerClient node,
    TimeProvider time,
    ILogger<BlobReplicator> log
)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>Ends a transfer whose connection is dead while the leader's pings still work.</summary>
    private static readonly TimeSpan TransferTimeout = TimeSpan.FromMinutes(30);

    private string? _lastProblem;

    public async Task RunAsync(CancellationToken ct)
    {
        while (true)
        {
            if (tracker.Leader is { } leader)
                await FollowAsync(leader, ct);
            await Task.Delay(RetryDelay, time, ct);
        }
    }

    /// <summary>Returns when the leader has changed, or after a failure.</summary>
    private async Task FollowAsync(LeaderContact leader, CancellationToken ct)
    {
        var credentials = node.Credentials;
        using var termCts = CancellationTokenSource.CreateLinkedTokenSource(ct, leader.Replaced);
        using var client = new HttpClient(node.Dialer.CreateHandler(credentials))
        {
            BaseAddress = new Uri($"{leader.Address}/v1/link/{credentials.Id}/manager/"),
            Timeout = Timeout.InfiniteTimeSpan,
        };
        try
        {
            while (node.Credentials == credentials)
            {
                await SyncAsync(client, termCts.Token);
                _lastProblem = null;
            }
        }
        catch (Exception ex) when (!ct.IsCancellationRequested)
        {
            // Loop boundary. The loss of the leader is reported elsewhere.
            if (
                ex
                is not (
                    OperationCanceledException
                    or IOException { InnerException: SocketException }
                    or HttpRequestException { StatusCode: null }
                )
            )
                Report(ex.Message);
        }
    }

    private async Task SyncAsync(HttpClient client, CancellationToken ct)
    {
        var plan = await TimeoutRunner.RunAsync(
            2 * BlobReplicas.PollTimeout,
            time,
            token => FetchPlanAsync(client, token),
            ct
        );
        foreach (var digest in plan.Delete)
            blobs.Delete(digest);

        // One blob that cannot be copied must not keep the others from being copied.
        using var timeoutCts = new CancellationTokenSource(TransferTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        await Task.WhenAll([
            .. plan.Upload.Select(digest => UploadAsync(client, digest, linkedCts.Token)),
            .. plan.Download.Select(digest => DownloadAsync(client, digest, linkedCts.Token)),
        ]);
    }

    private async Task<BlobSyncPlan> FetchPlanAsync(HttpClient client, CancellationToken ct)
    {
        var inventory = new BlobInventory([.. blobs.ListDigests()]);
        using var response = await client.PostAsJsonAsync(
            "blobs",
            inventory,
            JsonWithoutDefaults.GetTypeInfo<BlobInventory>(),
            ct
        );
        return JsonWithoutDefaults.Read<BlobSyncPlan>(
            await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(ct)
        );
    }

    private async Task DownloadAsync(HttpClient client, string digest, CancellationToken ct)
    {
        using var response = await client.GetAsync($"blobs/{digest}", HttpCompletionOption.ResponseHeadersRead, ct);

        // The leader has deleted the blob since it made the plan.
        if (response.StatusCode == HttpStatusCode.NotFound)
            return;
        await using var content = await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(ct);
        await blobs.CopyAsync(digest, content, ct);
    }

    private async Task UploadAsync(HttpClient client, string digest, CancellationToken ct)
    {
        using var content = new StreamContent(blobs.OpenRead(digest));
        using var response = await client.PutAsync($"blobs/{digest}", content, ct);
        response.EnsureSuccessStatusCode();
    }

    private void Report(string problem)
    {
        if (Interlocked.Exchange(ref _lastProblem, problem) != problem)
            LogFailed(problem);
    }

    [LoggerMessage(LogLevel.Warning, "Could not copy images of the cluster's registry, retrying: {Reason}")]
    private partial void LogFailed(string reason);
}
