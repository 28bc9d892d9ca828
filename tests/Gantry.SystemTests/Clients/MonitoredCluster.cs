using System.Text.Json.Nodes;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Clients;

/// <summary>Three nodes for the monitor stack, in the images of build/monitor-images.sh, and a receiver of webhooks.</summary>
internal sealed class MonitoredCluster : IAsyncDisposable
{
    public const string Programs = "/opt/monitor-programs/usr/bin";

    // Each engine has a /run/containerd of its own, so this path can lead to its socket on every machine.
    private const string EngineSocket = "/run/containerd/docker.sock";

    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("gc-monitor-");
    private readonly CancellationToken _ct;

    private MonitoredCluster(LabCluster cluster, WebhookReceiver receiver, CancellationToken ct) =>
        (Cluster, Receiver, _ct) = (cluster, receiver, ct);

    public LabCluster Cluster { get; }

    public WebhookReceiver Receiver { get; }

    public string Home => _home.FullName;

    /// <summary>Runs commands on the manager's machine.</summary>
    public GantryCommand Admin =>
        new(Home)
        {
            Host = Cluster.ServerMachine.Network,
            ["GANTRY_HOST"] = $"unix://{Cluster.Server.SocketPath}",
            ["DOCKER_HOST"] = $"unix://{Home}/none",
            ["MONITOR_DOCKER_SOCKET"] = EngineSocket,
        };

    /// <param name="variables">The environment of the server.</param>
    public static async Task<MonitoredCluster> StartAsync(
        IReadOnlyDictionary<string, string>? variables,
        CancellationToken ct
    )
    {
        // Debian's cAdvisor knows only the classic image store. The version that the stack pins knows both.
        var cluster = await LabCluster.StartAsync(
            workers: 2,
            ct,
            variables: variables,
            containerdStores: [false, false, false]
        );
        var receiver = new WebhookReceiver(
            await cluster.ServerMachine.Network.BindAsync(cluster.ServerMachine.Address)
        );
        var monitored = new MonitoredCluster(cluster, receiver, ct);
        try
        {
            await receiver.StartAsync(ct);
            await monitored.PrepareMachinesAsync();
            return monitored;
        }
        catch
        {
            await monitored.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs a script that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(string script)
    {
        var outcome = await Admin.RunScriptAsync(script, _ct);
        return outcome.ExitCode == 0
            ? outcome.Output
            : throw new InvalidOperationException(await Cluster.FormatDiagnosticsAsync($"{script}\n{outcome}"));
    }

    /// <summary>Deploys the stack, and sends the messages of Gantry and of Alertmanager to the receiver.</summary>
    public Task<string> InitAsync() =>
        RunAsync(
            $"""
            gantry notification add ops {Receiver.Url}/gantry
            MIRROR=localhost/lab HOOK={Receiver.Url}/alertmanager
            {Guide.ReadScript("monitoring.md", "Deploy the monitor stack").Replace(
                "monitor init",
                "monitor init --registry $MIRROR",
                StringComparison.Ordinal
            )}
            {Guide.ReadScript("monitoring.md", "Receive alerts from Prometheus")}
            """
        );

    /// <summary>Returns the series of a query to Prometheus.</summary>
    public async Task<JsonArray> QueryAsync(string query) =>
        JsonNode
            .Parse(
                await Cluster.ServerMachine.Network.RunAsync(
                    _ct,
                    $"{Programs}/promtool",
                    "query",
                    "instant",
                    "-o",
                    "json",
                    "http://127.0.0.1:9090",
                    query
                )
            )!
            .AsArray();

    public Task<TimeSpan> WaitUntilAsync(Func<Task<bool>> condition, string claim) =>
        Testing.Eventually.HoldsAsync(
            async _ => await condition() || await PauseAsync(),
            TimeSpan.FromMinutes(5),
            async () =>
                await Cluster.FormatDiagnosticsAsync($"{claim}\n{await Admin.RunAsync(_ct, "monitor", "status")}"),
            _ct
        );

    /// <summary>Returns a worker that runs neither Prometheus nor Alertmanager.</summary>
    public WorkerProcess FindVictim() =>
        Cluster.Workers.First(worker =>
            !worker
                .Machine.Engine.Running()
                .Any(c =>
                    c.Name.Contains("prometheus", StringComparison.Ordinal)
                    || c.Name.Contains("alertmanager", StringComparison.Ordinal)
                )
        );

    public int CountOwnMessages(bool isResolved) =>
        ReadBodies("/gantry")
            .Count(body => $"{body["alert"]?["kind"]}" == "node_down" && (bool?)body["isResolved"] == isResolved);

    /// <param name="status"><c>firing</c> or <c>resolved</c>.</param>
    public int CountAlertmanagerMessages(string status) =>
        ReadBodies("/alertmanager")
            .Count(body => $"{body["groupLabels"]?["alertname"]}" == "NodeDown" && $"{body["status"]}" == status);

    public async Task PowerOnAsync(WorkerProcess worker)
    {
        await worker.Machine.PowerOnAsync(_ct);
        LinkEngineSocket(worker.Machine);
        worker.StartAgain();
    }

    public async ValueTask DisposeAsync()
    {
        await Receiver.DisposeAsync();
        await Cluster.DisposeAsync();
        _home.Delete(recursive: true);
    }

    private static void LinkEngineSocket(LabMachine machine) =>
        File.CreateSymbolicLink(
            $"{Path.GetDirectoryName(machine.Engine.MountsPath)}/root{EngineSocket}",
            machine.Engine.SocketPath
        );

    // Most checks start a process.
    private async Task<bool> PauseAsync()
    {
        await Task.Delay(TimeSpan.FromMilliseconds(500), TimeProvider.System, _ct);
        return false;
    }

    private IEnumerable<JsonNode> ReadBodies(string path) =>
        Receiver.List(path).Select(request => JsonNode.Parse(request.Body)!);

    private async Task PrepareMachinesAsync()
    {
        var images = await HostTool.RunAsync(
            _ct,
            "docker",
            "images",
            "--format",
            "{{.Repository}}:{{.Tag}}",
            "localhost/lab/*/*"
        );
        await ShopImages.LoadAsync(
            images.Split('\n', StringSplitOptions.RemoveEmptyEntries),
            Cluster.Lab.Machines,
            _ct
        );
        foreach (var machine in Cluster.Lab.Machines)
            LinkEngineSocket(machine);
    }
}
