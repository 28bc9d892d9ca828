using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.Host.Processes;
using Gantry.Model.Api;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Labs;

/// <summary>A node that can become a manager: on a lab machine, or on loopback with <c>--no-worker</c>.</summary>
internal sealed class ManagerNode : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-");
    private readonly IReadOnlyList<int> _ports = Ports.FindFree(3);
    private readonly LabMachine? _machine;

    public ManagerNode(int number, LabMachine? machine)
    {
        (Name, _machine) = ($"m{number}", machine);
        Process = new GantryProcess(machine?.Network, workingDirectory: null);
        Api = new ServerApi(SocketPath);
        Host = machine?.Address ?? "127.0.0.1";
    }

    public string Name { get; }

    public LabMachine Machine => _machine ?? throw new InvalidOperationException("The node runs on loopback.");

    public GantryProcess Process { get; }

    public ServerApi Api { get; }

    /// <summary>The command and further arguments for the next start.</summary>
    public IReadOnlyList<string> Command { get; set; } = ["server"];

    /// <summary>Arguments that follow <see cref="Command"/>, whatever that is.</summary>
    public IReadOnlyList<string> Options { get; set; } = [];

    public Dictionary<string, string> Variables { get; } = [];

    public string Folder => _folder.FullName;

    public string DataDirectory => Path.Combine(Folder, "data");

    public string SocketPath => Path.Combine(Folder, "s");

    public string ConfigPath => Path.Combine(Folder, "config.yaml");

    public string Address => $"https://{Host}:{_ports[0]}";

    public Uri Telemetry => new($"http://127.0.0.1:{_ports[1]}");

    public int PeerPort => _ports[2];

    /// <summary>A command line on this node's socket.</summary>
    public GantryCommand Admin => new(Folder) { ["GANTRY_HOST"] = $"unix://{SocketPath}" };

    /// <summary>Its address from the next start on.</summary>
    public string Host { get; set; }

    /// <summary>Starts it and does not wait.</summary>
    public void Start(string failpoint = "") =>
        Process.Start(
            [
                .. Command,
                .. Options,
                _machine is null ? "--no-worker" : $"--engine=unix://{_machine.Engine.SocketPath}",
            ],
            new Dictionary<string, string>(Variables)
            {
                ["GANTRY_NAME"] = Name,
                ["GANTRY_ADVERTISE"] = Host,
                ["GANTRY_DATA_DIR"] = DataDirectory,
                ["GANTRY_SOCKET"] = SocketPath,
                ["GANTRY_CONFIG"] = ConfigPath,
                ["GANTRY_API_LISTEN"] = $"{Host}:{_ports[0]}",
                ["GANTRY_TELEMETRY_LISTEN"] = Telemetry.Authority,
                ["GANTRY_PEER_LISTEN"] = $"{Host}:{PeerPort}",
                ["GANTRY_UI_LISTEN"] = "off",
                ["GANTRY_DNS_LISTEN"] = "off",
                [Failpoint.Variable] = failpoint,
            }
        );

    /// <summary>Returns the IDs of its process and, if that has one, of its etcd member.</summary>
    public List<int> ListProcesses() =>
        [
            Process.Id,
            .. Machine.Network.Processes.Where(id =>
                HostProcesses.FindWorkingDirectory(id) == Path.Combine(DataDirectory, "manager")
            ),
        ];

    public HttpClient CreateHttpClient() =>
        new(UnixSocketHttp.CreateHandler(SocketPath)) { BaseAddress = new Uri("http://gantry") };

    /// <returns>Null while it does not answer.</returns>
    public async Task<ClusterStatus?> TryGetStatusAsync(CancellationToken ct)
    {
        try
        {
            return JsonSerializer.Deserialize(
                await Api.GetTextAsync(ClusterApi.GetStatus, ct),
                ApiJsonContext.Default.ClusterStatus
            );
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        // Unlike a kill, this waits for etcd, which writes into the folder.
        if (!Process.HasExited && _machine is null)
            await Process.TerminateAsync(CancellationToken.None);
        Process.Dispose();
        Api.Dispose();
        _folder.Delete(recursive: true);
    }
}
