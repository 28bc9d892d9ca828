using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Ingress;

/// <summary><see cref="RoutedStack"/> on the shared cluster, for the tests of one class.</summary>
public sealed class SharedStack(SharedCluster shared) : IAsyncLifetime
{
    internal string Name { get; } = RandomStack.CreateName("routed");

    internal LabCluster Cluster => shared.Cluster;

    /// <summary>The nodes whose ingress listens on port 80. That of the server has a random port on loopback.</summary>
    internal IEnumerable<LabMachine> Workers => Cluster.Workers.Select(worker => worker.Machine);

    public async ValueTask InitializeAsync()
    {
        var ct = TestContext.Current.CancellationToken;
        await Cluster.Server.DeployAndWaitAsync(Name, RoutedStack.Compose, ct);
        var lost = "";
        await Eventually.HoldsAsync(
            async token =>
            {
                lost = string.Concat(await RoutedStack.SendRoundAsync(Workers, Name, token));
                return lost.Length == 0;
            },
            Eventually.WaitTimeout,
            () => Cluster.FormatDiagnosticsAsync($"every worker routes to the service. Lost:\n{lost}"),
            ct
        );
    }

    public ValueTask DisposeAsync() => shared.RemoveStackAsync(Name);
}
