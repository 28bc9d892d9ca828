using System.Net;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Access.Audit;

public sealed class AuditRouteTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Changes_and_refusals_are_listed_by_filter_and_nothing_that_Gantry_did_by_itself()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        rig.Rights = AccessLevel.Read;
        (await rig.SendAsync(AuditApi.List)).Dispose();
        rig.Rights = AccessLevel.Admin;
        (await rig.SendAsync(LoginApi.LogIn.Bind(new("my-password", "wrong")))).Dispose();
        for (
            var seen = rig.Store.Current.Revision;
            (await ListAsync("refused=true")).Count < 2;
            seen = rig.Store.Current.Revision
        )
            Assert.True(await rig.Store.TryWaitForChangeAsync(seen, TimeSpan.FromSeconds(30), TimeProvider.System, Ct));

        Assert.Equal([EventType.StackDeployed], (await ListAsync("stack=shop")).Select(e => e.Type));
        Assert.Equal(
            [EventType.StackDeployed, EventType.RequestRefused],
            (await ListAsync("user=ann")).Select(e => e.Type)
        );
        Assert.DoesNotContain(
            "my-password",
            Assert.Single(await ListAsync("user=anonymous")).Message,
            StringComparison.Ordinal
        );
        Assert.Empty(await ListAsync("address=192.0.2.9"));

        async Task<List<ClusterEvent>> ListAsync(string query) =>
            [
                .. (
                    await rig.GetAsync($"/v1/audit?{query}", ApiJsonContext.Default.ListResponseEventItem)
                ).Items.Select(i => i.Event),
            ];
    }

    [Fact]
    public async Task An_export_has_each_event_once_across_its_pages()
    {
        await using var rig = await ApiRig.StartAsync();
        const int PerCommit = 3_001;
        for (var i = 0; i < 5; i++)
            await rig.Store.UpdateAsync(
                tx =>
                {
                    foreach (var number in Enumerable.Range(i * PerCommit, PerCommit))
                        tx.AddEvent(new Actor("bob").CreateEvent(TimeProvider.System.GetUtcNow(), "test", $"{number}"));
                },
                Ct
            );

        var lines = (await rig.Http.GetStringAsync("/v1/audit/export?user=bob", Ct)).Split(
            '\n',
            StringSplitOptions.RemoveEmptyEntries
        );

        Assert.Equal((5 * PerCommit, 5 * PerCommit), (lines.Length, lines.Distinct().Count()));
    }

    [Theory]
    [InlineData("""{"address":"http://syslog.test"}""")]
    [InlineData("""{"address":"tcp://ann:secret@syslog.test"}""")]
    [InlineData("""{"address":"tcp://syslog.test","caCertificate":"x"}""")]
    [InlineData("""{"address":"tls://syslog.test","caCertificate":"x"}""")]
    public async Task A_wrong_syslog_server_is_refused(string body)
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.SendAsync(HttpMethod.Put, "/v1/audit/forwarding", body);

        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
    }
}
