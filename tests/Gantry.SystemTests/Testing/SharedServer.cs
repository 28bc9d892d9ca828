using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Testing;

/// <summary>One server for the tests of a class, each of which has a stack of its own name.</summary>
public sealed class SharedServer(LocalEngine engine) : IAsyncLifetime
{
    private static int _started;

    private ServerProcess? _process;

    internal ServerProcess Process => _process ?? throw new InvalidOperationException("Not started yet.");

    /// <summary>
    /// A separate pool for each server. Servers on one engine otherwise choose the same subnets, and answer each
    /// other's DNS questions until they notice.
    /// </summary>
    internal string AddressPool { get; } = $"10.{16 + (Interlocked.Increment(ref _started) % 32)}.0.0/16";

    public async ValueTask InitializeAsync()
    {
        _process = await ServerProcess.StartAsync(engine, TestContext.Current.CancellationToken);
        (
            await new GantryCommand(_process.Folder).RunAsync(
                TestContext.Current.CancellationToken,
                "--host",
                $"unix://{_process.SocketPath}",
                "cluster",
                "update",
                "--address-pool",
                AddressPool
            )
        ).ExpectSuccess();
        await _process.WaitForLocalNodeAsync(TestContext.Current.CancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
            await _process.DisposeAsync();
    }
}
