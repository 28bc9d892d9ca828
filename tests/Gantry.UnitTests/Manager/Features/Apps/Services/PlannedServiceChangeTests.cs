using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Services;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Store;
using Gantry.UnitTests.Manager.Changes;

namespace Gantry.UnitTests.Manager.Features.Apps.Services;

public sealed class PlannedServiceChangeTests
{
    [Fact]
    public async Task Scaling_is_an_override_until_the_replica_count_matches_the_file_again()
    {
        await using var rig = await CreateDeployedRigAsync();

        Assert.IsType<StackChangeOutcome.DeploymentStarted>(await ScaleAsync(rig, 3));
        Assert.Equal(3, rig.Service("web").Overrides.Replicas);
        Assert.IsType<StackChangeOutcome.Unchanged>(await ScaleAsync(rig, 3));
        Assert.IsType<StackChangeOutcome.DeploymentStarted>(await ScaleAsync(rig, 1));
        Assert.True(rig.Service("web").Overrides.IsEmpty);
    }

    [Fact]
    public async Task A_scaling_of_a_stopped_stack_records_the_replicas_that_were_asked_for()
    {
        await using var rig = await CreateDeployedRigAsync();
        await rig.ApplyAsync(c => StopStackOperation.Stop(c, "shop", [], StackEtagPrecondition.None));

        var scaled = Assert.IsType<StackChangeOutcome.DeploymentStarted>(await ScaleAsync(rig, 3));

        Assert.Equal(3, rig.State.Find(scaled.DeploymentId)?.Replicas);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(10_001)]
    public async Task A_number_of_replicas_out_of_bounds_is_refused(int replicas)
    {
        await using var rig = await CreateDeployedRigAsync();

        Assert.IsType<StackChangeOutcome.Rejected>(await ScaleAsync(rig, replicas));
    }

    [Fact]
    public async Task A_global_service_cannot_be_scaled()
    {
        await using var rig = await CreateDeployedRigAsync(ServiceMode.Global);

        var rejected = Assert.IsType<StackChangeOutcome.Rejected>(await ScaleAsync(rig, 3));

        Assert.Contains("global", rejected.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Updates_accumulate_and_can_undo_each_other()
    {
        await using var rig = await CreateDeployedRigAsync();

        await UpdateAsync(
            rig,
            new ServiceUpdateRequest(
                Image: "web:2",
                EnvAdd: new Dictionary<string, string> { ["B"] = "2" },
                EnvRemove: ["A"]
            )
        );
        Assert.Equal(["B"], rig.Service("web").Spec.Container.Environment.Keys);
        Assert.Equal(
            ["image web:2 (file: web:1)", "environment +B", "environment -A"],
            ServiceOverrideFormatter.Format(rig.Service("web"))
        );

        await UpdateAsync(
            rig,
            new ServiceUpdateRequest(
                Image: "web:1",
                EnvAdd: new Dictionary<string, string> { ["A"] = "1" },
                EnvRemove: ["B"]
            )
        );
        Assert.True(rig.Service("web").Overrides.IsEmpty);
    }

    [Fact]
    public async Task An_update_without_changes_does_nothing_unless_forced()
    {
        await using var rig = await CreateDeployedRigAsync();
        var revision = rig.Service("web").Revision;

        Assert.IsType<StackChangeOutcome.Unchanged>(await UpdateAsync(rig, new ServiceUpdateRequest(Image: "web:1")));
        Assert.Equal(revision, rig.Service("web").Revision);
        Assert.IsType<StackChangeOutcome.DeploymentStarted>(
            await UpdateAsync(rig, new ServiceUpdateRequest(Force: true))
        );
        Assert.Equal(revision + 1, rig.Service("web").Revision);
    }

    [Fact]
    public async Task A_restart_recreates_containers_with_the_same_spec()
    {
        await using var rig = await CreateDeployedRigAsync();
        var before = rig.Service("web");

        Assert.IsType<StackChangeOutcome.DeploymentStarted>(
            await rig.ApplyAsync(c => RestartServiceOperation.Apply(c, before.Id, ServiceEtagPrecondition.None))
        );

        Assert.Equal(before.Revision + 1, rig.Service("web").Revision);
        Assert.True(rig.Service("web").Overrides.IsEmpty);
    }

    [Fact]
    public async Task A_removed_service_is_no_longer_found()
    {
        await using var rig = await CreateDeployedRigAsync();
        var id = rig.Service("web").Id;

        Assert.IsType<StackChangeOutcome.DeploymentStarted>(
            await rig.ApplyAsync(c => RemoveServiceOperation.Apply(c, id, ServiceEtagPrecondition.None))
        );

        Assert.Null(rig.State.Find(id));
        Assert.IsType<StackChangeOutcome.NotFound>(
            await rig.ApplyAsync(c => RemoveServiceOperation.Apply(c, id, ServiceEtagPrecondition.None))
        );
    }

    [Fact]
    public async Task A_service_is_not_changed_if_the_precondition_fails()
    {
        await using var rig = await CreateDeployedRigAsync();
        var id = rig.Service("web").Id;
        var seen = new ServiceEtagPrecondition(rig.State.GetModifiedRevision(StoredObjectKey.FromId(id)));

        Assert.IsType<StackChangeOutcome.DeploymentStarted>(
            await rig.ApplyAsync(c => ScaleServiceOperation.Apply(c, id, 2, seen))
        );
        Assert.IsType<StackChangeOutcome.PreconditionFailed>(
            await rig.ApplyAsync(c => ScaleServiceOperation.Apply(c, id, 3, seen))
        );
    }

    private static async Task<ChangeRig> CreateDeployedRigAsync(ServiceMode mode = ServiceMode.Replicated)
    {
        var rig = await ChangeRig.OpenAsync();
        var container = new ContainerSpec("web:1") { Environment = new Dictionary<string, string> { ["A"] = "1" } };
        await rig.DeployAsync(new StackSpec("shop", [new ServiceSpec("web", container, mode)], [], []));
        return rig;
    }

    private static Task<StackChangeOutcome> ScaleAsync(ChangeRig rig, int replicas) =>
        rig.ApplyAsync(c =>
            ScaleServiceOperation.Apply(c, rig.Service("web").Id, replicas, ServiceEtagPrecondition.None)
        );

    private static Task<StackChangeOutcome> UpdateAsync(ChangeRig rig, ServiceUpdateRequest request) =>
        rig.ApplyAsync(c =>
            UpdateServiceOperation.Apply(c, rig.Service("web").Id, request, ServiceEtagPrecondition.None)
        );
}
