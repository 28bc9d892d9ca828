using System.Globalization;
using Gantry.Model.Nodes;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Labs;

/// <summary>
/// A server and workers that joined it by token, each on a machine of its own; the server's is the first.
/// </summary>
internal sealed class LabCluster : IAsyncDisposable
{
    private const int Port = 4000;

    private readonly DirectoryInfo _home = HostNamespace.CreateClientFolder();
    private readonly List<WorkerProcess> _workers = [];
    private readonly int _nodes;
    private ServerProcess? _server;

    private LabCluster(Lab lab, int nodes) => (Lab, _nodes) = (lab, nodes);

    public Lab Lab { get; }

    public ServerProcess Server => _server ?? throw new InvalidOperationException("Not started yet.");

    public LabMachine ServerMachine => Lab.Machines[0];

    public IReadOnlyList<WorkerProcess> Workers => _workers;

    /// <summary>The working directory of <see cref="RunGantryAsync"/>, which no machine sees.</summary>
    public string ClientFolder => _home.FullName;

    /// <param name="spares">
    /// The number of extra machines, listed last, that have an engine but do not join the cluster.
    /// </param>
    /// <param name="variables">The environment of the server.</param>
    /// <param name="hasOwnBinaries">Gives each machine a copy of the binary, which it may replace.</param>
    /// <param name="containerdStores">See <see cref="Lab.StartAsync"/>.</param>
    public static async Task<LabCluster> StartAsync(
        int workers,
        CancellationToken ct,
        int spares = 0,
        IReadOnlyDictionary<string, string>? variables = null,
        bool hasOwnBinaries = false,
        IReadOnlyList<bool>? containerdStores = null
    )
    {
        var cluster = new LabCluster(await Lab.StartAsync(workers + 1 + spares, ct, containerdStores), workers + 1);
        try
        {
            foreach (var machine in hasOwnBinaries ? cluster.Lab.Machines : [])
                machine.Network.Binary = await GantryBinary.CopyAsync(
                    Directory.CreateDirectory(Path.Combine(machine.Network.Folder, "bin")).FullName,
                    ct
                );
            await cluster.StartServerAsync(variables ?? new Dictionary<string, string>(), ct);
            if (workers > 0)
                await cluster.JoinAsync(ct);
            await cluster.WaitUntilReadyAsync(Eventually.StartTimeout, ct);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public static ServerPlace CreateServerPlace(LabMachine machine) =>
        new(machine.Engine.Engine, machine.Engine.SocketPath)
        {
            Host = machine.Network,
            Advertise = machine.Address,
            ApiListen = $"{machine.Address}:{Port}",
            Name = machine.Name,
            EngineGoesToo = true,
            HasWebUi = true,
        };

    /// <summary>Waits until every node is ready, the server's own too.</summary>
    /// <returns>How long that took.</returns>
    public Task<TimeSpan> WaitUntilReadyAsync(TimeSpan timeout, CancellationToken ct) =>
        Eventually.HoldsAsync(
            async token =>
                await GetNodesAsync(token) is { } nodes
                && nodes.Count == _nodes
                && nodes.All(n => n.Value == NodeState.Ready),
            timeout,
            () => FormatDiagnosticsAsync($"all {_nodes} nodes are ready"),
            ct
        );

    /// <summary>On a busy machine, a node that misses three heartbeats would get none of a test's tasks.</summary>
    public async Task AllowLateHeartbeatsAsync(CancellationToken ct)
    {
        (
            await RunGantryAsync(ct, "cluster", "update", "--suspect-after", "30s", "--down-after", "60s")
        ).ExpectSuccess();
        await WaitUntilReadyAsync(Eventually.WaitTimeout, ct);
    }

    /// <returns>Node states by name, or null if the server does not respond.</returns>
    public async Task<IReadOnlyDictionary<string, NodeState>?> GetNodesAsync(CancellationToken ct)
    {
        try
        {
            return (await Server.Api.GetNodesAsync(ct)).Items.ToDictionary(n => n.Name, n => n.State);
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    /// <summary>Lists the running containers of all machines without querying the engines.</summary>
    public IReadOnlyList<ClusterContainer> Running() => [.. Lab.Machines.SelectMany(m => m.Engine.Running())];

    /// <summary>Collects diagnostics from the whole cluster for a failure message.</summary>
    public async Task<string> FormatDiagnosticsAsync(string claim)
    {
        using var timeoutCts = new CancellationTokenSource(TimeSpan.FromSeconds(10));
        List<string> story = [claim, $"(told at {TimeProvider.System.GetUtcNow():HH:mm:ss.fff})", "--- nodes"];
        story.AddRange((await GetNodesAsync(timeoutCts.Token))?.Select(n => $"{n.Key} {n.Value}") ?? ["(no answer)"]);
        foreach (var machine in Lab.Machines)
            story.AddRange([$"--- running on {machine.Name}", .. machine.Engine.Running().Select(c => c.Name)]);
        try
        {
            story.Add("--- events of nodes");
            story.AddRange(
                (await Server.Api.GetNodeEventsAsync(timeoutCts.Token)).Select(e =>
                    $"{e.Event.At:HH:mm:ss} {e.Event.Message}"
                )
            );
            story.Add("--- tasks");
            story.AddRange(
                (await Server.Api.GetTasksAsync(null, all: true, timeoutCts.Token)).Select(t =>
                    $"{t.Name} {t.Id} on {t.Node} desired {t.Desired} {t.State} at {t.Observed.At:HH:mm:ss} {t.Observed.Message}"
                )
            );
        }
        catch (Exception ex) when (ex is HttpRequestException or OperationCanceledException)
        {
            story.Add($"(no answer: {ex.Message})");
        }

        story.AddRange(["--- log of the server", Server.Log]);
        foreach (var worker in Workers)
            story.AddRange([$"--- log of {worker.Machine.Name}, whose threads are: {worker.Threads}", worker.Log]);
        return string.Join('\n', story);
    }

    /// <summary>Runs a command as an administrator of the cluster.</summary>
    public Task<CommandOutcome> RunGantryAsync(CancellationToken ct, params string[] args) =>
        new GantryCommand(ClientFolder).RunAsync(ct, ["--host", $"unix://{Server.SocketPath}", .. args]);

    /// <summary>A new token that lets machines join.</summary>
    public async Task<string> CreateTokenAsync(int uses, CancellationToken ct)
    {
        var created = await RunGantryAsync(
            ct,
            "node",
            "token",
            "create",
            "-q",
            "--uses",
            uses.ToString(CultureInfo.InvariantCulture)
        );
        return created.ExpectSuccess().Output.Trim();
    }

    public async ValueTask DisposeAsync()
    {
        // Dispose the machines first, so that none of their processes holds a file open.
        await Lab.DisposeAsync();

        foreach (var worker in _workers)
            await worker.DisposeAsync();
        if (_server is not null)
            await _server.DisposeAsync();
        _home.Delete(recursive: true);
    }

    private async Task StartServerAsync(IReadOnlyDictionary<string, string> variables, CancellationToken ct) =>
        _server = await ServerProcess.StartAsync(CreateServerPlace(ServerMachine) with { Variables = variables }, ct);

    private async Task JoinAsync(CancellationToken ct)
    {
        var machines = Lab.Machines.Skip(1).Take(_nodes - 1).ToList();

        // Use one token per worker, as provisioning tools do, so that the joins do not update a shared object.
        var tokens = await Task.WhenAll(machines.Select(_ => CreateTokenAsync(uses: 1, ct)));
        _workers.AddRange(
            machines.Zip(tokens, (m, token) =>
                new WorkerProcess(m, new Uri($"https://{ServerMachine.Address}:{Port}"), token)
            )
        );
    }
}
