using System.Globalization;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Labs;

/// <summary>
/// A lab machine with its own engine and its own <see cref="HostNamespace"/>, connected to the switch. It shares the
/// clock and host name of the test host.
/// </summary>
internal sealed class LabMachine : IAsyncDisposable
{
    private static readonly TimeSpan MaxEnd = TimeSpan.FromSeconds(60);

    private readonly LabSwitch _switch;
    private bool _isOn = true;

    private LabMachine(int number, LabSwitch @switch, HostNamespace network, OwnEngine engine)
    {
        Number = number;
        _switch = @switch;
        Network = network;
        Engine = engine;
    }

    /// <summary>The machine's number, starting at 1.</summary>
    public int Number { get; }

    public string Name => $"m{Number}";

    public string Address => LabSwitch.GetAddress(Number);

    public HostNamespace Network { get; }

    public OwnEngine Engine { get; }

    /// <param name="images">An image archive written by <c>docker save</c>.</param>
    public static async Task<LabMachine> StartAsync(
        int number,
        LabSwitch @switch,
        string images,
        bool? hasContainerdStore,
        CancellationToken ct
    )
    {
        var network = await HostNamespace.CreateAsync(ct);
        try
        {
            await @switch.PlugInAsync(number, network, ct);
            return new LabMachine(
                number,
                @switch,
                network,
                await OwnEngine.StartAsync(ct, host: network, images: images, hasContainerdStore: hasContainerdStore)
            );
        }
        catch
        {
            await network.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Simulates an unplugged cable: the link goes down at both ends and packets are dropped silently.
    /// </summary>
    public Task CutAsync(CancellationToken ct) => _switch.SetAsync(Number, isUp: false, ct);

    public Task HealAsync(CancellationToken ct) => _switch.SetAsync(Number, isUp: true, ct);

    /// <summary>Returns the bytes that the machine's network card has sent, or received.</summary>
    public async Task<long> CountBytesAsync(bool isSent, CancellationToken ct) =>
        long.Parse(
            await Network.RunAsync(ct, "awk", $"$1 == \"eth0:\" {{ print ${(isSent ? 10 : 2)} }}", "/proc/net/dev"),
            CultureInfo.InvariantCulture
        );

    /// <summary>Kills the engine and its containers. Other processes keep running.</summary>
    public Task KillEngineAsync(CancellationToken ct) => Engine.KillAsync(ct);

    public Task BootEngineAsync(CancellationToken ct) => Engine.StartAgainAsync(ct);

    /// <summary>Kills all processes of the machine and disconnects it from the network.</summary>
    public async Task PowerOffAsync(CancellationToken ct)
    {
        _isOn = false;
        await HostProcesses.EndAsync(() => [.. Network.Processes.Union(Engine.Processes)], ct);
        await Engine.KillAsync(ct);
        await _switch.UnplugAsync(Number, ct);
    }

    /// <summary>
    /// Recreates the network namespace and starts the engine on its existing data. The caller restarts any other
    /// processes.
    /// </summary>
    public async Task PowerOnAsync(CancellationToken ct)
    {
        await Network.RenewAsync(ct);
        await _switch.PlugInAsync(Number, Network, ct);
        _isOn = true;
        await Engine.StartAgainAsync(ct);
    }

    /// <summary>Reverts all faults: a cut link, packet rules, a frozen or killed engine, or a power-off.</summary>
    public async Task RepairAsync(CancellationToken ct)
    {
        if (!_isOn)
        {
            await PowerOnAsync(ct);
            return;
        }

        await HealAsync(ct);
        await Network.RunAsync(ct, "iptables", "-t", "raw", "-F", "PREROUTING");
        Engine.Thaw();
        if (Engine.HasExited)
            await Engine.StartAgainAsync(ct);
    }

    /// <summary>Drops all packets from the other machine to this machine and its containers.</summary>
    public Task IgnoreAsync(LabMachine other, CancellationToken ct) => RuleAsync("-I", other, ct);

    public Task ListenToAsync(LabMachine other, CancellationToken ct) => RuleAsync("-D", other, ct);

    public async ValueTask DisposeAsync()
    {
        using var timeoutCts = new CancellationTokenSource(MaxEnd);
        try
        {
            await HostProcesses.EndAsync(() => [.. Network.Processes.Union(Engine.Processes)], timeoutCts.Token);
            await Engine.DisposeAsync();
        }
        finally
        {
            await Network.DisposeAsync();
        }
    }

    // Uses the raw table, because packets forwarded to a container never pass the INPUT chain.
    private async Task RuleAsync(string description, LabMachine other, CancellationToken ct) =>
        await Network.RunAsync(
            ct,
            ["iptables", "-w", "-t", "raw", description, "PREROUTING", "-s", other.Address, "-j", "DROP"]
        );
}
