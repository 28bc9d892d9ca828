using System.Net;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Settings;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Cluster.Administration;

/// <summary>
/// Tests the CA routes over HTTP. Nothing generates keys here, so a requested rotation stays pending.
/// </summary>
public sealed class CaTests
{
    private const string Rotate = "/v1/ca/rotate";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Nodes_pending_CA_rotation_are_listed_except_for_the_local_worker()
    {
        await using var rig = await ApiRig.StartAsync();
        var calm = await rig.CallAsync(ClusterApi.GetCa);
        await rig.Store.UpdateAsync(
            tx =>
            {
                var ids = IdGenerator.CreateSeeded(9);
                var own = tx.State.FindNode("n1")!;
                tx.Put(
                    own with
                    {
                        Id = ids.CreateNodeId(),
                        Name = "old",
                        Index = 1,
                        KeyHash = "a",
                        Authority = calm.Fingerprint,
                    }
                );
                tx.Put(
                    own with
                    {
                        Id = ids.CreateNodeId(),
                        Name = "new",
                        Index = 2,
                        KeyHash = "b",
                        Authority = "next",
                    }
                );
                tx.Put(own with { Id = ids.CreateNodeId(), Name = "unseen", Index = 3, KeyHash = "c" });
                tx.Put(
                    tx.State.Settings with
                    {
                        CaRotation = new CaRotation(calm.Fingerprint, TimeProvider.System.GetUtcNow(), "ana")
                        {
                            To = "next",
                        },
                    }
                );
            },
            Ct
        );

        var under = await rig.CallAsync(ClusterApi.GetCa);

        Assert.Null(calm.Rotation);
        Assert.Equal(64, calm.Fingerprint.Length);
        Assert.Equal((calm.Fingerprint, 1), (under.Rotation!.Before, under.Rotation.Following));
        Assert.Equal(["old", "unseen"], under.Rotation.Missing.Select(n => n.Name));
    }

    [Fact]
    public async Task Requesting_a_rotation_returns_the_one_in_progress()
    {
        await using var rig = await ApiRig.StartAsync();

        using var first = await rig.SendAsync(HttpMethod.Post, Rotate, "{}");
        using var second = await rig.SendAsync(HttpMethod.Post, Rotate, "{}");

        var (begun, shown) = (
            await ApiRig.ReadAsync(first, ApiJsonContext.Default.CaItem),
            await ApiRig.ReadAsync(second, ApiJsonContext.Default.CaItem)
        );
        Assert.Equal(begun.Rotation!.BeganAt, shown.Rotation!.BeganAt);
        Assert.Single(await rig.Store.ReadEventsAsync(new(default, 1_000), Ct), e =>
            e.Event.Type == EventType.CaRotating
        );
    }

    [Fact]
    public async Task Forcing_a_rotation_to_finish_lists_the_pending_nodes_in_the_event()
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.Store.UpdateAsync(
            tx =>
                tx.Put(
                    tx.State.FindNode("n1")! with
                    {
                        Id = IdGenerator.CreateSeeded(9).CreateNodeId(),
                        Name = "n2",
                        Index = 1,
                        KeyHash = "a",
                    }
                ),
            Ct
        );
        (await rig.SendAsync(HttpMethod.Post, Rotate, "{}")).Dispose();

        using var response = await rig.SendAsync(HttpMethod.Post, Rotate, """{"finish":true}""");

        Assert.True((await ApiRig.ReadAsync(response, ApiJsonContext.Default.CaItem)).Rotation!.IsFinishing);
        var last = (await rig.Store.ReadEventsAsync(new(default, 1_000), Ct)).Last(e =>
            e.Event.Type == EventType.CaRotating
        );
        Assert.Contains("without n2", last.Event.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rotation_cannot_be_finished_before_it_starts()
    {
        await using var rig = await ApiRig.StartAsync();

        using var response = await rig.SendAsync(HttpMethod.Post, Rotate, """{"finish":true}""");

        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
        Assert.Contains(
            "No CA rotation is in progress",
            (await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem)).Detail,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task CA_rotation_requires_a_cluster_administrator_and_a_matching_precondition()
    {
        await using var rig = await ApiRig.StartAsync();
        var seen = await rig.GetETagAsync("/v1/ca");
        await rig.CallAsync(ClusterApi.Update.Bind(new(Rebalance: RebalanceMode.Auto)));

        using var stale = await rig.SendAsync(HttpMethod.Post, Rotate, "{}", ("If-Match", seen));
        rig.Rights = AccessLevel.Write;
        using var rejected = await rig.SendAsync(HttpMethod.Post, Rotate, "{}");

        Assert.Equal(
            (HttpStatusCode.PreconditionFailed, HttpStatusCode.Forbidden),
            (stale.StatusCode, rejected.StatusCode)
        );
        Assert.Null(rig.Store.Current.Settings.CaRotation);
    }
}
