using System.Net;
using System.Security.Cryptography;
using Gantry.Model.Backups;
using Gantry.Worker.Session.Https;

namespace Gantry.SimulatedTests.Backups;

/// <summary>What a node can do to the repositories on the manager with its own certificate.</summary>
public sealed class RepositoryGatewayTests
{
    [Fact]
    public async Task A_node_can_only_add_to_the_repository_that_it_has_work_for_and_only_meanwhile()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: '@yearly', pause: true}}");
        await shop.BackUpAsync();
        var (cluster, backup) = (shop.Cluster, Assert.Single(await shop.ListBackupsAsync()));
        var credentials = new NodeCredentialsStore(shop.Home.Settings.DataDirectory).Read()!;
        using var handler = cluster.Network.Transports[shop.Home.Address].Dialer.CreateHandler(credentials);
        using var http = new HttpClient(handler) { BaseAddress = new Uri(cluster["one"].Settings.ManagerAddress) };
        var (snapshot, empty) = ($"snapshots/{backup.Snapshots[0].Id}", Convert.ToHexStringLower(SHA256.HashData([])));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync(HttpMethod.Get, "config"));

        var isWorking = false;
        shop.Home.Engine.Gate.Duration = call =>
            (isWorking |= call.Operation == "pause container") ? TimeSpan.FromSeconds(20) : TimeSpan.Zero;
        var running = cluster.Client.RunAsync("backup", "run", "shop_db");
        await cluster.AdvanceUntilAsync(() => isWorking);

        Assert.Equal(HttpStatusCode.OK, await SendAsync(HttpMethod.Get, snapshot));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync(HttpMethod.Get, "config", repository: "other.12345678"));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync(HttpMethod.Delete, snapshot));
        Assert.Equal(HttpStatusCode.BadRequest, await SendAsync(HttpMethod.Post, snapshot));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync(HttpMethod.Post, "config"));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync(HttpMethod.Post, $"keys/{empty}"));
        Assert.Equal(HttpStatusCode.NotFound, await SendAsync(HttpMethod.Post, $"complete/{empty}"));

        shop.Home.Engine.Gate.Duration = _ => TimeSpan.Zero;
        await cluster.AdvanceUntilAsync(() => running.IsCompleted);
        Assert.Equal("first", await shop.RunAsync("backup cat shop_data order"));

        async Task<HttpStatusCode> SendAsync(HttpMethod method, string file, string? repository = null)
        {
            using var request = new HttpRequestMessage(
                method,
                RepositoryGatewayPath.GetRepository(credentials.Id, repository ?? backup.Repository) + file
            );
            var sending = http.SendAsync(request, TestContext.Current.CancellationToken);
            await cluster.AdvanceUntilAsync(() => sending.IsCompleted);
            using var response = await sending;
            return response.StatusCode;
        }
    }
}
