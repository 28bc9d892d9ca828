using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Model.Backups;
using Gantry.Model.NodeOperations;
using Gantry.Model.Services;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Manager.Features.Data.Backups;

/// <summary>Operation 1 takes the snapshot of a stack. Operations 2 and 3 save it.</summary>
public sealed class StackBackupRulesTests
{
    private static readonly DateTimeOffset Now = SampleObjects.Time.AddDays(2);

    private readonly SampleState _sample = new();

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("not due", false)]
    [InlineData("one service", false)]
    [InlineData("own schedule", false)]
    [InlineData("no pause", false)]
    [InlineData("a retry", false)]
    [InlineData("requested alone", false)]
    public void Services_share_a_snapshot_only_if_they_are_due_together_on_the_default_schedule(
        string fact,
        bool isShared
    )
    {
        var policy = new VolumeBackupPolicy(fact == "own schedule" ? "@daily" : null) { Pause = fact != "no pause" };
        string[] names = fact == "one service" ? ["zk1"] : ["zk1", "zk2"];
        foreach (var service in names.Select(_sample.EnsureService))
        {
            _sample.Put(service with { FileSpec = service.FileSpec with { Backup = policy } });
            var status = new BackupStatus(service.FullName);
            _sample.Put(
                fact switch
                {
                    "not due" => status with { LastAttemptAt = Now },
                    "a retry" => status with { LastAttemptAt = Now, BackupTime = Now, Problem = "It failed." },
                    "requested alone" => status with { Requests = 1 },
                    _ => status,
                }
            );
        }

        var due = StackBackupRules.FindDue(_sample.State, BackupPlan.FindForServices(_sample.State), Now.AddHours(2));

        Assert.Equal(isShared, due.Any());
    }

    [Theory]
    [InlineData(2, NodeOperationState.Running, false, false)]
    [InlineData(2, NodeOperationState.Running, true, true)]
    [InlineData(2, NodeOperationState.Failed, false, true)]
    [InlineData(3, NodeOperationState.Running, true, false)]
    public void The_backups_wait_for_the_snapshot_and_for_each_other(
        int id,
        NodeOperationState state,
        bool isTaken,
        bool canStart
    )
    {
        AddBatch(state, isTaken);

        Assert.Equal(canStart, StackBackupRules.CanStart(_sample.State, _sample.State.FindOperation(id)!));
    }

    [Fact]
    public void A_backup_does_not_wait_for_those_of_another_request()
    {
        AddBatch(NodeOperationState.Running, isTaken: true);

        Assert.True(StackBackupRules.CanStart(_sample.State, _sample.Put(CreateBackup(4) with { Batch = 4 })));
    }

    [Theory]
    [InlineData("shop_data", NodeOperationState.Running, 0, true)]
    [InlineData("shop_data dump", NodeOperationState.Running, 0, true)]
    [InlineData("dump", NodeOperationState.Running, 0, false)]
    [InlineData("shop_data shop_log", NodeOperationState.Running, 0, false)]
    [InlineData("shop_data", NodeOperationState.Failed, 0, false)]
    [InlineData("shop_data", NodeOperationState.Running, 1, false)]
    public void A_backup_reads_the_snapshot_only_while_the_nodes_hold_all_its_volumes(
        string volumes,
        NodeOperationState state,
        int failures,
        bool isHeld
    )
    {
        AddBatch(state, isTaken: true);
        var sources = volumes
            .Split(' ')
            .Select(name => new VolumeBackupSource(name, name, Task: null)
            {
                Node = _sample["one"],
                IsDump = name == "dump",
            });

        var held = StackBackupRules.FindHeld(_sample.State, CreateBackup(2) with { Failures = failures }, [.. sources]);

        Assert.Equal(isHeld, held is not null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_backup_that_missed_the_moment_of_its_stack_says_so(bool isOfStackMoment)
    {
        AddBatch(NodeOperationState.Running, isTaken: true);
        _sample.EnsureService("db");
        _sample.Put(SampleState.CreateBackup() with { IsOfStackMoment = isOfStackMoment });
        var plan = BackupPlan.FindForServices(_sample.State, includesUnused: true).Single();

        Assert.Equal(
            isOfStackMoment,
            StackBackupRules.DescribeSeparate(_sample.State, CreateBackup(2), plan, ["b"]) is null
        );
    }

    private static NodeOperation CreateBackup(int id) =>
        new(id, NodeOperationType.BackUpVolumes, $"backup/{id}", NodeId: null, TimeSpan.FromHours(1)) { Batch = 1 };

    private void AddBatch(NodeOperationState state, bool isTaken)
    {
        var snapshot = new StackSnapshot(Now, [new(_sample["one"], SampleState.VolumeName)]);
        _sample.Put(
            CreateBackup(1) with
            {
                Type = NodeOperationType.SnapshotStack,
                State = state,
                Snapshot = isTaken ? snapshot : null,
            }
        );
        _sample.Put(CreateBackup(2));
        _sample.Put(CreateBackup(3));
    }
}
