using System.Net;
using System.Net.Security;
using System.Text;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Managers;

/// <summary>Requests without credentials to the API port of a leader and of a follower.</summary>
public sealed class StrangerTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Unfinished_logins_lose_their_connection_and_other_clients_are_served(int managers)
    {
        await using var cluster = await TestCluster.StartAsync(managers, managers);
        using var http = CreateClient(cluster, cluster.Nodes[^1]);
        var never = new TaskCompletionSource().Task;

        var logins = Enumerable
            .Range(0, 200)
            .Select(_ => http.PostAsync("/v1/login", new UnfinishedContent(60_000, never), Ct))
            .ToList();

        // No virtual time passes, so no deadline ends them.
        await Task.WhenAny(logins).WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System, Ct);
        await cluster.RunAsync("node ls", on: cluster.Nodes[^1]);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Responses_that_a_stranger_does_not_read_lose_their_connection(int managers)
    {
        await using var cluster = await TestCluster.StartAsync(managers, managers);
        using var http = CreateClient(cluster, cluster.Nodes[^1]);
        var unread = Enumerable
            .Range(0, 1_000)
            .Select(_ => http.GetAsync("/openapi/v1.json", HttpCompletionOption.ResponseHeadersRead, Ct))
            .ToList();

        await Task.WhenAll(unread.Cast<Task>())
            .WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System, Ct)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Assert.Contains(unread, request => request.IsFaulted);
        await cluster.RunAsync("node ls", on: cluster.Nodes[^1]);
    }

    [Fact]
    public async Task A_follower_passes_a_header_in_UTF8_on_instead_of_trying_again_and_again()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2, managers: 2);
        using var http = CreateClient(cluster, cluster["two"]);
        http.DefaultRequestHeaders.Add("X-Name", "Jürgen");

        var sending = http.GetAsync("/v1/nodes", Ct);
        await cluster.AdvanceUntilAsync(() => sending.IsCompleted);

        using var response = await sending;
        Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
    }

    private static HttpClient CreateClient(TestCluster cluster, TestNode node)
    {
        var handler = cluster
            .Network.Transports[cluster.Nodes[0].Address]
            .Dialer.CreateHandler(
                new SslClientAuthenticationOptions { RemoteCertificateValidationCallback = (_, _, _, _) => true }
            );
        handler.RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8;
        return new HttpClient(handler)
        {
            BaseAddress = new Uri(node.Settings.ManagerAddress),
            DefaultRequestVersion = HttpVersion.Version20,
        };
    }
}
