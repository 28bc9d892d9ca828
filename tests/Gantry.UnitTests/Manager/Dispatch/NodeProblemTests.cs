using System.Text;
using System.Text.Json.Nodes;
using Gantry.Manager.Dispatch;
using Gantry.Model.Api;
using Gantry.Model.Migrations;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.UnitTests.Manager.Dispatch;

/// <summary>Tests that what a worker reports as not working is shown, whichever build reports or has stored it.</summary>
public sealed class NodeProblemTests : IAsyncLifetime
{
    private InboxRig _rig = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private NodeReport Fine => new(_rig.Here.Id, _rig.Here.Facts, NodeResourceUsage.None, EngineProblem: null);

    public async ValueTask InitializeAsync()
    {
        _rig = await InboxRig.OpenAsync();
        await _rig.Store.UpdateAsync(
            tx => tx.Put(tx.State.Settings with { Mesh = Model.Settings.NodeTrafficEncryptionMode.Off }),
            Ct
        );
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData(NodeProblemType.MeshDown, "network_unavailable MeshDown")]
    [InlineData(NodeProblemType.RulesFailed, "network_unavailable RulesFailed")]
    [InlineData(NodeProblemType.DiskStalled, "disk_stalled Overdue")]
    [InlineData(NodeProblemType.DiskUnwritable, "disk_unwritable Failed")]
    [InlineData(NodeProblemType.IngressBlocked, "ingress_blocked Failed")]
    public async Task A_problem_is_a_condition_until_a_report_lacks_it(string type, string shown)
    {
        var conditions = await ReportAsync(Fine with { Problems = [new(type, "it fails")] });

        Assert.Equal(shown, Format(Assert.Single(conditions)));
        Assert.Empty(await ReportAsync(Fine));
    }

    [Theory]
    [InlineData("meshProblem", "\"no link\"", "network_unavailable MeshDown")]
    [InlineData("rulesProblem", "\"nft failed\"", "network_unavailable RulesFailed")]
    [InlineData("diskStalledSince", "\"2030-01-01T00:00:00+00:00\"", "disk_stalled Overdue")]
    [InlineData("diskProblem", "\"read-only\"", "disk_unwritable Failed")]
    [InlineData("ingressProblem", "\"port 80 is in use\"", "ingress_blocked Failed")]
    public async Task A_problem_that_the_previous_build_has_stored_is_shown_before_the_next_report(
        string member,
        string value,
        string shown
    )
    {
        await ReportAsync(Fine);
        var unversioned = _rig.Store.Begin();
        unversioned.Remove(new StoredDataVersion(1));
        var stored = StoredState.FromSnapshot(unversioned.State);
        var rows = stored.Objects.Select(row =>
            row.Kind == StoredObjectKind.Node ? row with { Bytes = AddMember(row.Bytes, member, value) } : row
        );

        var state = new StoredState(stored.Revision, [.. rows]).ToSnapshot();

        Assert.Equal(shown, Format(Assert.Single(NodeConditions.Derive(state, state.Find(_rig.Here.Id)!))));
    }

    [Fact]
    public async Task A_problem_of_any_type_is_a_condition_since_its_first_report()
    {
        var began = _rig.Time.GetUtcNow();
        await ReportAsync(Fine with { Problems = [new("fan_failed", "one fan stands still")] });
        _rig.Time.Advance(TimeSpan.FromMinutes(1));
        var report = Fine with { Problems = [new("fan_failed", "both fans stand still")] };

        var condition = Assert.Single(await ReportAsync(report));
        var revision = _rig.Store.Current.Revision;
        await ReportAsync(report);

        Assert.Equal(
            ("fan_failed", "both fans stand still", began),
            (condition.Type, condition.Message, condition.Since)
        );
        Assert.Equal(revision, _rig.Store.Current.Revision);
    }

    private static string Format(Condition condition) => $"{condition.Type} {condition.Reason}";

    private static byte[] AddMember(byte[] json, string member, string value)
    {
        var tree = JsonNode.Parse(json)!;
        tree[member] = JsonNode.Parse(value);
        return Encoding.UTF8.GetBytes(tree.ToJsonString());
    }

    private async Task<List<Condition>> ReportAsync(NodeReport report)
    {
        await new NodeRecordUpdater(_rig.Store, _rig.Time).ApplyReportAsync(report, Ct);
        return NodeConditions.Derive(_rig.Store.Current, _rig.Store.Current.Find(report.NodeId)!);
    }
}
