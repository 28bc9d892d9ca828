using Gantry.Model.Ids;
using Gantry.Worker.Tasks;
using Gantry.Worker.Upgrades;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;

namespace Gantry.Nodes.Platform;

/// <summary>The program that hosts a node.</summary>
internal interface INodeProcess
{
    /// <summary>The version of Gantry, such as <c>0.1.0</c>.</summary>
    string Version { get; }

    /// <summary>Whether an upgrade only tries this binary, and may still return to the previous one.</summary>
    bool IsOnTrial { get; }

    /// <summary>Called when the node has begun to serve, and again after a change of its role.</summary>
    Task NotifyReadyAsync();

    /// <summary>Hands the administrator's token of a new cluster to the user. The cluster keeps only its hash.</summary>
    /// <param name="authority">The cluster's CA, in PEM format.</param>
    void SaveAdminToken(string token, string authority);

    /// <summary>Serves a request for the web UI, and passes all others on.</summary>
    Task ServeWebUiAsync(HttpContext http, RequestDelegate next);

    /// <summary>Creates the clients of the control socket that run as long as the node is a manager.</summary>
    IReadOnlyList<BackgroundService> CreateApiClients();

    /// <param name="isHealthy">Whether all parts of the node run the current binary.</param>
    NodeUpgrader CreateUpgrader(Func<CancellationToken, Task<bool>> isHealthy);

    /// <summary>Starts a process that resumes the containers after this time, or when this process dies.</summary>
    /// <returns>Stops that process.</returns>
    IDisposable? StartPauseWatchdog(IReadOnlyList<string> containers, TimeSpan timeout);

    /// <summary>Keeps a process ready that answers the DNS queries of containers while this one is stopped or frozen.</summary>
    /// <param name="isNeeded">Whether the node has a network yet.</param>
    /// <param name="getChange">Returns a task that completes when that may have changed.</param>
    /// <returns>Completes after the cancellation, when that process has taken over.</returns>
    Task KeepDnsFallbackAsync(NodeId node, Func<bool> isNeeded, Func<Task> getChange, CancellationToken stopping);

    /// <inheritdoc cref="ContainerExitWatcher.Watch"/>
    void WatchExit(int pid, Action onEnded);
}
