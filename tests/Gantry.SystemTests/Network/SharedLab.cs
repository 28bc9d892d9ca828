using Gantry.SystemTests.Labs;

namespace Gantry.SystemTests.Network;

/// <summary>
/// A three-machine lab shared by the tests of a class. Each test restores the machines, or the next test repairs them.
/// </summary>
public sealed class SharedLab : IAsyncLifetime
{
    private Lab? _lab;

    internal IReadOnlyList<LabMachine> Machines =>
        (_lab ?? throw new InvalidOperationException("Not started yet.")).Machines;

    public async ValueTask InitializeAsync() =>
        _lab = await Lab.StartAsync(machines: 3, TestContext.Current.CancellationToken);

    public async ValueTask DisposeAsync()
    {
        if (_lab is not null)
            await _lab.DisposeAsync();
    }
}
