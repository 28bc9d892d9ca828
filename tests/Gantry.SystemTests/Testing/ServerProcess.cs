using Gantry.Cli.Client;
using Gantry.Host.Processes;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Testing;
using Gantry.Testing.Docker;
using Gantry.Worker.Tasks;

namespace Gantry.SystemTests.Testing;

/// <summary>
/// A real <c>gantry server</c> process with its own data, socket and ports. It can be killed and restarted on the same
/// data. Disposing it removes everything that its cluster created on this machine.
/// </summary>
internal sealed class ServerProcess : IAsyncDisposable
{
    private readonly ServerPlace _place;
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-");
    private readonly GantryProcess _process;
    private readonly IReadOnlyList<int> _ports = Ports.FindFree(4);
    private ClusterOnEngine? _cluster;

    private ServerProcess(ServerPlace place)
    {
        _place = place;
        Arguments = place.Arguments;
        _process = new GantryProcess(place.Host, place.WorkingDirectory) { Tracer = place.Tracer };
        Api = new ServerApi(SocketPath);
    }

    public ServerApi Api { get; }

    public ClusterOnEngine Cluster =>
        _cluster ?? throw new InvalidOperationException("The server has not answered yet.");

    public string DataDirectory => _place.DataDirectory ?? Path.Combine(_folder.FullName, "data");

    public string SocketPath => Path.Combine(_folder.FullName, "s");

    public string ConfigPath => Path.Combine(_folder.FullName, "config.yaml");

    public Uri Https => new($"https://127.0.0.1:{_ports[0]}");

    public Uri Telemetry => new($"http://127.0.0.1:{_ports[1]}");

    public Uri Ingress => new($"http://127.0.0.1:{_ports[2]}");

    public Uri IngressTls => new($"https://127.0.0.1:{_ports[3]}");

    /// <summary>The <c>--secrets-passphrase-file</c> for the next start, or null for none.</summary>
    public string? PassphraseFile { get; set; }

    /// <summary>Further arguments for the next start.</summary>
    public IReadOnlyList<string> Arguments { get; set; }

    /// <summary>How far the clock of its next start is ahead of this machine's.</summary>
    public TimeSpan ClockAhead { get; set; }

    /// <summary>A folder that is deleted when the server is disposed.</summary>
    public string Folder => _folder.FullName;

    /// <summary>The output of the process, across all restarts.</summary>
    public string Log => _process.Log;

    public int ProcessId => _process.Id;

    public bool HasExited => _process.HasExited;

    /// <param name="engineSocket">Overrides the default engine socket.</param>
    public static Task<ServerProcess> StartAsync(
        LocalEngine engine,
        CancellationToken ct,
        string? engineSocket = null
    ) => StartAsync(new ServerPlace(engine.Engine, engineSocket ?? engine.Address.SocketPath), ct);

    public static async Task<ServerProcess> StartAsync(ServerPlace place, CancellationToken ct)
    {
        var server = new ServerProcess(place);
        try
        {
            await server.StartAgainAsync(ct);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts it on the same data and waits until it answers.</summary>
    /// <returns>How long that took.</returns>
    public async Task<TimeSpan> StartAgainAsync(CancellationToken ct)
    {
        Launch(failpoint: null);
        var (system, after) = await Eventually.FindAsync(
            TryGetStatusAsync,
            Eventually.StartTimeout,
            () => Task.FromResult($"the server answers. {Log}"),
            ct
        );
        _cluster ??= new ClusterOnEngine(_place.Engine, system.ClusterId);
        return after;
    }

    /// <summary>Starts it so that it dies at a named step, and does not wait.</summary>
    /// <param name="failpoint"><c>name:n</c>.</param>
    public void StartWithFailpoint(string failpoint) => Launch(failpoint);

    /// <summary>Kills the server with <c>kill -9</c>.</summary>
    public Task KillAsync(CancellationToken ct) => _process.KillAsync(ct);

    /// <returns>The exit code and the shutdown duration.</returns>
    public Task<(int ExitCode, TimeSpan After)> TerminateAsync(CancellationToken ct) => _process.TerminateAsync(ct);

    /// <returns>The exit code.</returns>
    public Task<int> ExitAsync(CancellationToken ct) => _process.ExitAsync(Eventually.WaitTimeout, ct);

    /// <summary>Creates the user ci with the role deployer.</summary>
    /// <returns>A CLI that connects to this server over HTTPS as that user.</returns>
    /// <param name="network">The machine from which it connects; null for that of the server.</param>
    public async Task<GantryCommand> CreateDeployerAsync(CancellationToken ct, HostNamespace? network = null)
    {
        var admin = new GantryCommand(Folder) { ["GANTRY_HOST"] = $"unix://{SocketPath}" };
        (await admin.RunAsync(ct, "user", "create", "ci", "--role", "deployer", "--no-password")).ExpectSuccess();
        var token = (await admin.RunAsync(ct, "token", "create", "ci", "--user", "ci")).ExpectSuccess().Output.Trim();
        var authority = Path.Combine(Folder, "ca.pem");
        await File.WriteAllTextAsync(
            authority,
            new CliContextFile(ConfigPath).Load().Contexts.Single().CertificateAuthority,
            ct
        );
        return new GantryCommand(Folder)
        {
            Network = network ?? _place.Host,
            ["GANTRY_HOST"] = $"https://{_place.ApiListen ?? Https.Authority}",
            ["GANTRY_CA_FILE"] = authority,
            ["GANTRY_TOKEN"] = token,
        };
    }

    /// <returns>Null while it does not answer.</returns>
    public async Task<ServerStatus?> TryGetStatusAsync(CancellationToken ct)
    {
        if (HasExited)
            Assert.Fail($"The server ended with exit code {_process.ExitCode} where it should answer.\n{Log}");
        try
        {
            return await Api.GetStatusAsync(ct);
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        // Do not use the test's token: cleanup must also run after cancellation.
        using var timeoutCts = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await KillAsync(timeoutCts.Token);
        _process.Dispose();
        Api.Dispose();
        try
        {
            // If the server has its own host, disposing that host removes everything.
            if (_cluster is not null && _place.Host is null)
                await _cluster.RemoveAllAsync(_place.EngineGoesToo, timeoutCts.Token);
            if (
                Path.Combine(DataDirectory, "node.id") is var id
                && File.Exists(id)
                && RandomId.TryParse((await File.ReadAllTextAsync(id, timeoutCts.Token)).Trim(), out var node)
            )
                TaskSecretFiles.RemoveFolder(TaskSecretFiles.GetFolder(new NodeId(node)));
        }
        finally
        {
            _folder.Delete(recursive: true);
        }
    }

    private void Launch(string? failpoint)
    {
        Dictionary<string, string> environment = new(_place.Variables)
        {
            ["GANTRY_CONFIG"] = ConfigPath,
            ["NOTIFY_SOCKET"] = _place.NotifySocket ?? _place.Variables.GetValueOrDefault("NOTIFY_SOCKET", ""),
        };
        if (PassphraseFile is not null)
            environment["GANTRY_SECRETS_PASSPHRASE_FILE"] = PassphraseFile;
        if (ClockAhead > TimeSpan.Zero)
        {
            // The loader expands $LIB to the library folder. Fake only the wall clock, because threads use the other
            // clocks to wait.
            environment["LD_PRELOAD"] = "/usr/$LIB/faketime/libfaketime.so.1";
            environment["FAKETIME"] = $"+{ClockAhead.TotalSeconds:0}s";
            environment["FAKETIME_DONT_FAKE_MONOTONIC"] = "1";
            environment["FAKETIME_FORCE_MONOTONIC_FIX"] = "0";
        }

        if (failpoint is not null)
            environment[Failpoint.Variable] = failpoint;
        _process.Start(
            [
                "server",
                "--data-dir",
                DataDirectory,
                "--socket",
                SocketPath,
                "--engine",
                $"unix://{_place.EngineSocket}",
                "--api-listen",
                _place.ApiListen ?? $"127.0.0.1:{_ports[0]}",
                "--telemetry-listen",
                $"127.0.0.1:{_ports[1]}",
                "--dns-listen",
                "off",
                // The web UI uses its default port, which is only free on a separate host.
                .. _place.HasWebUi ? (string[])[] : ["--ui-listen", "off"],
                "--ingress-listen",
                $"127.0.0.1:{_ports[2]}",
                "--ingress-tls-listen",
                _place.IngressTlsListen ?? $"127.0.0.1:{_ports[3]}",
                "--advertise",
                _place.Advertise,
                "--name",
                _place.Name,
                .. Arguments,
            ],
            environment
        );
    }
}
