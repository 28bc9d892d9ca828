using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;
using Gantry.Worker.Docker;

namespace Gantry.SystemTests.Network;

/// <summary>Tests the lab that the fault tests rely on, without Gantry.</summary>
[Collection(nameof(Alone))]
public sealed class LabTests(SharedLab lab) : IClassFixture<SharedLab>, IAsyncLifetime
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    private LabMachine One => lab.Machines[0];
    private LabMachine Two => lab.Machines[1];
    private LabMachine Three => lab.Machines[2];

    public async ValueTask InitializeAsync()
    {
        foreach (var machine in lab.Machines)
            await machine.RepairAsync(TestContext.Current.CancellationToken);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Machines_reach_each_other()
    {
        Assert.True(await ReachesAsync(One, Two));
        Assert.True(await ReachesAsync(Two, One));
        Assert.True(await ReachesAsync(Three, One));
    }

    [Fact]
    public async Task Each_machine_and_the_client_have_their_own_files_which_survive_a_power_loss()
    {
        var ct = TestContext.Current.CancellationToken;
        var folder = HostNamespace.CreateClientFolder();
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "client"), "", ct);
        await One.Network.RunAsync(ct, "mkdir", "-p", Path.Combine(folder.FullName, "one"));

        await One.PowerOffAsync(ct);
        await One.PowerOnAsync(ct);

        string[] list = ["run", "--rm", "-v", $"{folder.FullName}:/files", LocalEngine.Busybox, "ls", "/files"];
        Assert.Equal("one", await One.Engine.RunDockerAsync(ct, list));
        Assert.Empty(await Two.Engine.RunDockerAsync(ct, list));
        Assert.Equal("client", Assert.Single(folder.GetFileSystemInfos()).Name);
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task An_unplugged_machine_reaches_no_other_until_it_is_reconnected()
    {
        var ct = TestContext.Current.CancellationToken;

        await Two.CutAsync(ct);
        Assert.False(await ReachesAsync(One, Two));
        Assert.False(await ReachesAsync(Two, Three));
        Assert.True(await ReachesAsync(One, Three));

        await Two.HealAsync(ct);
        await UntilReachesAsync(One, Two, ct);
        await UntilReachesAsync(Two, Three, ct);
    }

    [Fact]
    public async Task Two_machines_partitioned_from_each_other_still_reach_the_third()
    {
        var ct = TestContext.Current.CancellationToken;

        await Lab.DropAsync(One, Two, ct);
        Assert.False(await ReachesAsync(One, Two));
        Assert.False(await ReachesAsync(Two, One));
        Assert.True(await ReachesAsync(One, Three));
        Assert.True(await ReachesAsync(Three, Two));

        await Lab.UndropAsync(One, Two, ct);
        Assert.True(await ReachesAsync(One, Two));
        Assert.True(await ReachesAsync(Two, One));
    }

    [Fact]
    public async Task An_image_has_the_same_id_on_every_machine()
    {
        var ct = TestContext.Current.CancellationToken;
        var ids = new HashSet<string>();
        foreach (var machine in lab.Machines)
            ids.Add((await machine.Engine.Engine.Images.InspectAsync(LocalEngine.Busybox, ct)).Id);

        Assert.Single(ids);
    }

    [Fact]
    public async Task Killing_an_engine_kills_only_its_own_containers()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var here = Scope(One);
        await using var there = Scope(Two);
        var victim = await RunAsync(here, ct);
        var other = await RunAsync(there, ct);

        await One.KillEngineAsync(ct);

        await Assert.ThrowsAsync<EngineException>(() => One.Engine.Engine.PingAsync(ct));
        Assert.Empty(One.Engine.Running());
        Assert.Equal([other], Two.Engine.Running().Select(c => c.Id));
        Assert.True((await there.Engine.Containers.InspectAsync(other, ct)).State.Running);

        await One.BootEngineAsync(ct);
        Assert.False((await here.Engine.Containers.InspectAsync(victim, ct)).State.Running);
        Assert.Empty(One.Engine.Running());
    }

    [Fact]
    public async Task Killing_a_dead_engine_spares_processes_that_reuse_its_namespace_id()
    {
        var ct = TestContext.Current.CancellationToken;
        await One.KillEngineAsync(ct);
        var others = Enumerable.Range(0, 8).Select(_ => Process.Start("unshare", ["--mount", "sleep", "60"])).ToList();
        await Eventually.HoldsAsync(
            _ =>
                Task.FromResult(
                    others.All(o =>
                        HostProcesses.GetNamespace("mnt", o.Id)
                        != HostProcesses.GetNamespace("mnt", Environment.ProcessId)
                    )
                ),
            Eventually.WaitTimeout,
            () => Task.FromResult("each has mounts of its own"),
            ct
        );

        await One.KillEngineAsync(ct);

        Assert.All(others, other => Assert.False(other.HasExited));
        foreach (var other in others)
        {
            other.Kill();
            other.Dispose();
        }
    }

    [Fact]
    public async Task A_hung_engine_does_not_respond_but_its_containers_keep_running()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var scope = Scope(Two);
        var container = await RunAsync(scope, ct);
        using var http = new HttpClient(
            new SocketsHttpHandler { ConnectCallback = (_, token) => ConnectAsync(Two.Engine.SocketPath, token) }
        );

        Two.Engine.Freeze();
        try
        {
            await Assert.ThrowsAsync<TimeoutException>(() =>
                http.GetAsync("http://engine/_ping", ct).WaitAsync(ConnectTimeout, TimeProvider.System, ct)
            );
            Assert.Equal([container], Two.Engine.Running().Select(c => c.Id));
        }
        finally
        {
            // Thaw even after a failure, so that the engine can remove the container.
            Two.Engine.Thaw();
        }

        await Two.Engine.Engine.PingAsync(ct);
    }

    [Fact]
    public async Task A_power_cycled_machine_keeps_its_data_and_loses_its_runtime_state()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var scope = Scope(Three);
        var container = await RunAsync(scope, ct);
        await Three.IgnoreAsync(One, ct);
        await Three.Network.RunAsync(ct, "ip", "link", "add", "left", "type", "bridge");

        await Three.PowerOffAsync(ct);
        Assert.Empty(Three.Network.Processes);
        Assert.Empty(Three.Engine.Processes);
        Assert.False(await ReachesAsync(One, Three));

        await Three.PowerOnAsync(ct);
        Assert.True(await ReachesAsync(One, Three));
        Assert.DoesNotContain(
            "left",
            await Three.Network.RunAsync(ct, "ip", "-brief", "link"),
            StringComparison.Ordinal
        );
        Assert.False((await scope.Engine.Containers.InspectAsync(container, ct)).State.Running);
        await scope.Engine.Containers.RemoveAsync(container, force: false, volumes: true, ct);
    }

    [Fact]
    public async Task Labs_run_concurrently_and_leave_nothing_behind_after_faults()
    {
        var ct = TestContext.Current.CancellationToken;
        var before = HostTraces.All();

        await using (var beside = await Lab.StartAsync(machines: 3, ct))
        {
            await RunAsync(Scope(beside.Machines[0]), ct);
            await RunAsync(Scope(beside.Machines[1]), ct);
            Assert.Equal(One.Address, beside.Machines[0].Address);
            Assert.NotEqual(before, HostTraces.All());
            beside.Machines[0].Engine.Freeze();
            await beside.Machines[1].CutAsync(ct);
            await beside.Machines[2].PowerOffAsync(ct);
        }

        Assert.Equal(before, HostTraces.All());
        Assert.True(await ReachesAsync(One, Two));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_lab_cancelled_during_startup_leaves_nothing_behind(int namespaces)
    {
        var before = HostTraces.All();
        using var givenUp = new CancellationTokenSource();
        using var watcher = new FileSystemWatcher("/run/netns", $"{HostNamespace.Prefix}*");
        var created = 0;

        // The switch comes first, then the machines; each machine has its engine to start after that.
        watcher.Created += (_, _) =>
        {
            if (Interlocked.Increment(ref created) == namespaces)
                givenUp.Cancel();
        };
        watcher.EnableRaisingEvents = true;

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Lab.StartAsync(machines: 2, givenUp.Token));

        Assert.Equal(before, HostTraces.All());
    }

    private static EngineScope Scope(LabMachine machine) => new(machine.Engine.Engine, RandomStack.CreateName("lab"));

    /// <returns>The ID of a container that is labelled as a Gantry task.</returns>
    private static Task<string> RunAsync(EngineScope scope, CancellationToken ct)
    {
        scope.Labels["dev.gantry.task"] = "1";
        return scope.RunAsync("main", "sleep 3600", ct);
    }

    private static async Task UntilReachesAsync(LabMachine from, LabMachine to, CancellationToken ct) =>
        await Eventually.HoldsAsync(
            _ => ReachesAsync(from, to),
            Eventually.WaitTimeout,
            () => Task.FromResult($"{from.Name} reaches {to.Name}"),
            ct
        );

    private static async Task<bool> ReachesAsync(LabMachine from, LabMachine to)
    {
        // A machine that is off has no network to listen in.
        if (to.Engine.HasExited)
            return false;
        using var listener = NetworkNamespace.Open(
            $"/run/netns/{to.Network.Name}",
            SocketType.Stream,
            ProtocolType.Tcp
        );
        listener.Bind(new IPEndPoint(IPAddress.Any, 0));
        listener.Listen();
        using var caller = NetworkNamespace.Open(
            $"/run/netns/{from.Network.Name}",
            SocketType.Stream,
            ProtocolType.Tcp
        );
        using var timeoutCts = new CancellationTokenSource(ConnectTimeout, TimeProvider.System);
        try
        {
            await caller.ConnectAsync(
                IPAddress.Parse(to.Address),
                ((IPEndPoint)listener.LocalEndPoint!).Port,
                timeoutCts.Token
            );
            return true;
        }
        catch (Exception ex) when (ex is SocketException or OperationCanceledException)
        {
            return false;
        }
    }

    private static async ValueTask<Stream> ConnectAsync(string path, CancellationToken ct)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), ct);
        return new NetworkStream(socket, ownsSocket: true);
    }
}
