using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Features.Data.Backups.Restores;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.UnitTests.Manager.Transport;
using Gantry.UnitTests.Store;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.UnitTests.Manager.Features.Data.Backups;

/// <summary>Backup <c>b</c> has the volume <c>shop_data</c>, as it was on node <c>one</c>.</summary>
public sealed class RestorePlannerTests : IAsyncLifetime
{
    private const string Name = SampleState.VolumeName;

    private static readonly VolumeBackup Backup = SampleState.CreateBackup() with { Revision = 1 };
    private static readonly BackupSnapshot Log = new("shop_log", "l", 1, 1, 1);

    private static readonly Dictionary<string, Action<SampleState>> Facts = new()
    {
        ["home"] = s => s.AddVolume("one confirmed 1", "one current 1"),
        ["moved"] = s => s.AddVolume("two confirmed 1", "two current 1"),
        ["two homes"] = s => s.AddVolume("two confirmed 1, one confirmed 2"),
        ["lost"] = s => s.AddVolume("one confirmed 1", "one missing 1"),
        ["moving"] = s => s.AddVolume("one confirmed 1, move one two copying"),
        ["suspected"] = s => s.ChangeNode("one", node => node with { State = NodeState.Suspected }),
        ["down"] = s => s.ChangeNode("one", node => node with { State = NodeState.Down }),
        ["removed"] = s => s.AddVolume("one confirmed 1, removed"),
        ["log removed"] = s => s.Put(SampleObjects.Volume(Log.Volume) with { IsRemoved = true }),
        ["pinned"] = s =>
        {
            var db = s.EnsureService("db");
            var pinned = s.Declare(
                "services: {db: {image: db, deploy: {placement: {constraints: [node.hostname == one]}}}}"
            );
            s.Put(db with { FileSpec = db.FileSpec with { Placement = pinned.Services[0].Placement } });
        },
        ["an earlier lineage"] = s => s.Put(CreateOtherLineage(hours: -1)),
        ["a later lineage"] = s => s.Put(CreateOtherLineage(hours: 1)),
        ["an earlier log"] = s => s.Put(CreateOtherLineage(hours: -1) with { Snapshots = [Log] }),
        ["reset"] = s =>
        {
            var volume = s.AddVolume("one confirmed 1", "one current 1");
            s.Put(volume with { Homes = [volume.Homes[0] with { Lineage = "z" }] });
        },
        ["running"] = s => s.AddTask("db.1", "one"),
        ["an earlier dump"] = s => AddDump(s, hours: -1),
        ["a later dump"] = s => AddDump(s, hours: 1),
        ["updated"] = s => s.Put(s.EnsureService("db") with { Revision = 2 }),
        ["unsaved log"] = s =>
        {
            s.Put(SampleObjects.Stack("shop"));
            s.Put(SampleObjects.Volume(Log.Volume).AddHome(s["one"], VolumeHomeState.Confirmed, []));
        },
        ["a service of the moment"] = s =>
            s.Put(Backup with { Id = "c", Service = "shop_logs", Snapshots = [Log], IsOfStackMoment = true }),
        ["no worker"] = s => s.ChangeNode("one", node => node with { HasNoWorker = true }),
        ["per node"] = s => s.Put(Backup with { IsPerNode = true }),
        ["with a log"] = s => s.Put(Backup with { Snapshots = [.. Backup.Snapshots, Log] }),
        ["with a dump"] = s => s.Put(Backup with { Snapshots = [.. Backup.Snapshots, Log with { IsDump = true }] }),
        ["failed drill"] = s => s.Put(Backup with { Drill = new(SampleObjects.Time, TimeSpan.Zero, "No tables.") }),
        ["another service"] = s => s.Put(Backup with { Id = "c", Service = "shop_logs", Snapshots = [Log] }),
        ["a later service"] = s =>
            s.Put(
                Backup with
                {
                    Id = "c",
                    Service = "shop_logs",
                    Snapshots = [Log],
                    CreatedAt = Backup.CreatedAt.AddHours(1),
                    IsOfStackMoment = true,
                }
            ),
        ["of a moment"] = s => s.Put(Backup with { IsOfStackMoment = true }),
        ["another node's"] = s =>
            s.Put(
                Backup with
                {
                    Id = "c",
                    IsPerNode = true,
                    Node = "two",
                    CreatedAt = Backup.CreatedAt.AddHours(-1),
                    Lineages = SnapshotTag.ParseLineages($"{Name}:z"),
                }
            ),
        ["other volumes"] = s =>
        {
            s.Put(SampleObjects.Stack("shop"));
            s.Put(SampleObjects.Volume("shop_unused"));
            s.Put(SampleObjects.Volume("bank_data", "bank").AddHome(s["one"], VolumeHomeState.Confirmed, []));
        },
        ["an updated neighbour"] = s => s.Put(s.EnsureService("web") with { Revision = 2 }),
    };

    private ApiRig _rig = null!;

    public async ValueTask InitializeAsync() => _rig = await ApiRig.StartAsync();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData("", null, "one")]
    [InlineData("", "three", "three")]
    [InlineData("moved", null, "two")]
    [InlineData("two homes", null, "one")]
    [InlineData("home, running", "two", "two")]
    [InlineData("home, pinned, down", "two", "two")]
    public void The_data_goes_to_the_named_node_or_its_home(string facts, string? node, string expected) =>
        Assert.Equal(expected, Plan(facts, new("b", Node: node)).Volumes[0].Node);

    [Theory]
    [InlineData("suspected")]
    [InlineData("no worker")]
    [InlineData("home, down")]
    public void The_data_avoids_a_node_that_cannot_restore_it(string facts) =>
        Assert.NotEqual("one", Plan(facts, new("b")).Volumes[0].Node);

    [Theory]
    [InlineData("home, suspected", "b", null, null, null, "is not ready")]
    [InlineData("moved, per node", "b", null, null, null, "with --node")]
    [InlineData("moving", "b", null, null, null, "being moved or restored")]
    [InlineData("home", "b", null, "a/../../b", null, "not a path in a volume")]
    [InlineData("home", "b", null, "a\nb", null, "not a path in a volume")]
    [InlineData("lost", "b", null, "a", null, "does not have the data")]
    [InlineData("home, with a log", "b", null, "a", null, "Several volumes")]
    [InlineData("home, another service", "shop", null, "a", null, "Several volumes")]
    [InlineData("home", "b", "../copy", null, null, "not a valid name")]
    [InlineData("per node, another node's", Name, null, null, "three", "one by one")]
    [InlineData("home", "b", Name, null, null, "exists already")]
    [InlineData("removed", "b", null, null, null, "being removed")]
    [InlineData("with a log, log removed", "b", null, null, null, "being removed")]
    [InlineData("home, running, another service", "shop", null, null, null, "Stop its stack first")]
    [InlineData("home, pinned", "b", null, null, "two", "on another node")]
    public void A_restore_that_could_replace_the_wrong_data_is_refused(
        string facts,
        string target,
        string? newName,
        string? path,
        string? node,
        string expected
    )
    {
        var refusal = Assert.Throws<ApiProblemException>(() =>
            Plan(facts, new(target, As: newName, Path: path, Node: node))
        );

        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("failed drill", "b", "has failed its drill")]
    [InlineData("with a dump", "shop_log", "is not loaded")]
    [InlineData("with a log", Name, "has more volumes")]
    [InlineData("of a moment, a later service", "shop", "saved separately")]
    [InlineData("another service", "shop", "saved separately")]
    [InlineData("an earlier lineage", "b", "earlier backups of another lineage")]
    [InlineData("reset", "b", "another lineage than the current data")]
    [InlineData("a later dump", "b", "has a newer dump")]
    [InlineData("updated", "b", "now at revision 2")]
    [InlineData("unsaved log", "shop", "shop_log has no backup")]
    [InlineData("home, down", "b", OldHomeWarning.Text)]
    public void A_restore_warns_of_what_may_be_wrong_with_its_data(string facts, string target, string expected) =>
        Assert.Contains(Plan(facts, new(target)).Warnings, warning =>
            warning.Contains(expected, StringComparison.Ordinal)
        );

    [Theory]
    [InlineData("with a dump", Name)]
    [InlineData("another node's", "b")]
    [InlineData("home, running", "b")]
    [InlineData("a later lineage", "b")]
    [InlineData("an earlier log", "b")]
    [InlineData("an earlier dump", "b")]
    [InlineData("of a moment, a service of the moment", "shop")]
    [InlineData("other volumes", "shop")]
    [InlineData("an updated neighbour", "b")]
    public void A_restore_does_not_warn_of_other_data(string facts, string target) =>
        Assert.Empty(Plan(facts, new(target)).Warnings);

    [Fact]
    public void The_restore_of_one_file_warns_that_it_may_stop_tasks() =>
        Assert.Contains(
            "are stopped while it is replaced",
            Assert.Single(Plan("home", new("b", Path: "a")).Warnings),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData(NodeOperationType.MaintainRepository, false)]
    [InlineData(NodeOperationType.BackUpVolumes, true)]
    public void A_restore_postpones_the_maintenance_of_its_repository_but_no_backup(NodeOperationType type, bool goesOn)
    {
        var change = CreateState("").BeginChange();
        var plan =
            type == NodeOperationType.BackUpVolumes
                ? Backup.GetPlanId()
                : BackupPlanId.ForMaintenance(Backup.Repository);
        new NodeOperationBatch(change).Add(type, plan.ToSubject(), node: null, TimeSpan.FromHours(1), operation =>
            operation with
            {
                RepositoryStack = "shop",
            }
        );

        Plan(change, new("b"));

        Assert.Equal(goesOn, change.Tx.State.FindRepositoryUsers("shop").Any(operation => operation.Type == type));
    }

    private static VolumeBackup CreateOtherLineage(int hours) =>
        Backup with
        {
            Id = "a",
            CreatedAt = Backup.CreatedAt.AddHours(hours),
            Lineages = SnapshotTag.ParseLineages($"{Name}:z"),
        };

    private static void AddDump(SampleState sample, int hours)
    {
        sample.EnsureService("db");
        sample.Put(
            Backup with
            {
                Id = "d",
                CreatedAt = Backup.CreatedAt.AddHours(hours),
                Snapshots = [Log with { IsDump = true }],
            }
        );
    }

    private static SampleState CreateState(string facts)
    {
        var sample = new SampleState();
        sample.Put(new BackupRepository(Backup.Repository, "shop", "location", []));
        sample.Put(Backup);
        foreach (var fact in facts.Split(", ", StringSplitOptions.RemoveEmptyEntries))
            Facts[fact](sample);
        return sample;
    }

    private RestorePlan Plan(string facts, RestoreBackupRequest request) =>
        Plan(CreateState(facts).BeginChange(), request);

    private RestorePlan Plan(ChangeContext change, RestoreBackupRequest request)
    {
        var planner = _rig.App.Services.GetRequiredService<RestorePlanner>();
        return planner.Enqueue(
            change,
            request with
            {
                At = Backup.CreatedAt.AddDays(1),
            },
            new RequestContext(new Caller("admin", AccessLevel.Admin))
        );
    }
}
