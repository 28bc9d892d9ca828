using Gantry.Model.Volumes;
using Gantry.UnitTests.Cli;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes;

namespace Gantry.UnitTests.Worker;

/// <summary>Which objects of its engine a worker may delete. A null cluster stands for an object without labels.</summary>
public sealed class EngineOwnershipTests : IAsyncDisposable
{
    private const string Ours = WorkerNode.Cluster;

    private readonly WorkerNode _worker = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private NodeVolumeProvisioner Volumes => _worker.Node.Volumes;

    [Theory]
    [InlineData(Ours, true)]
    [InlineData("other", false)]
    [InlineData(null, false)]
    public async Task The_removal_of_a_stack_deletes_only_volumes_of_this_cluster(string? cluster, bool isDeleted)
    {
        await CreateVolumeAsync(cluster);

        Assert.True(await Volumes.RemoveAsync("data", Ct));

        Assert.Equal(isDeleted, await Volumes.FindAsync("data", Ct) is null);
    }

    [Theory]
    [InlineData(Ours, VolumeCopyState.Current, false, true)]
    [InlineData(null, VolumeCopyState.Stale, true, true)]
    [InlineData(null, VolumeCopyState.Stale, false, false)]
    [InlineData(null, VolumeCopyState.Current, true, false)]
    public async Task A_user_can_delete_a_foreign_volume_only_as_a_stale_copy(
        string? cluster,
        VolumeCopyState state,
        bool allowsForeign,
        bool isDeleted
    )
    {
        using var folder = new TempFolder();
        _worker.Engine.VolumesFolder = folder.Path;
        VolumeFolder.GetPlain(await CreateVolumeAsync(cluster)).WriteMarker(new VolumeCopy("data", 1, state));

        var refusal = await Volumes.RemoveNamedAsync("data", allowsForeign, Ct);

        Assert.Equal(isDeleted, refusal is null);
        Assert.Equal(isDeleted, await Volumes.FindAsync("data", Ct) is null);
    }

    [Theory]
    [InlineData(Ours, true, true)]
    [InlineData(Ours, false, false)]
    [InlineData("other", true, false)]
    [InlineData(null, true, false)]
    public async Task Only_an_exited_container_of_this_cluster_is_deleted_with_its_volume(
        string? cluster,
        bool hasExited,
        bool isDeleted
    )
    {
        await CreateVolumeAsync(Ours);
        _worker.Engine.AddLocalImage("sim:runs");
        var request = new CreateContainerRequest
        {
            Image = "sim:runs",
            Labels = CreateLabels(GantryObjectLabels.Cluster, cluster),
            HostConfig = new()
            {
                Mounts =
                [
                    new()
                    {
                        Type = "volume",
                        Source = "data",
                        Target = "/data",
                    },
                ],
            },
        };
        var container = await _worker.Engine.Containers.CreateAsync("user", request, platform: null, Ct);
        if (hasExited)
        {
            await _worker.Engine.Containers.StartAsync(container.Id, Ct);
            _worker.Engine.EndContainer(container.Id, exitCode: 0);
        }

        await Volumes.RemoveNamedAsync("data", allowsForeign: false, Ct);

        Assert.Equal(isDeleted, _worker.Engine.ListContainers() is []);
        Assert.Equal(isDeleted, await Volumes.FindAsync("data", Ct) is null);
    }

    [Theory]
    [InlineData(Ours, true)]
    [InlineData("other", false)]
    [InlineData(null, false)]
    public async Task Only_abandoned_transfers_of_this_cluster_are_deleted(string? cluster, bool isDeleted)
    {
        var volume = await CreateVolumeAsync(cluster, StagingVolume.Label, "gantry-incoming.data");

        await StagingVolume.RemoveAbandonedAsync(_worker.Engine, Volumes, Ct);

        Assert.Equal(isDeleted, await Volumes.FindAsync(volume.Name, Ct) is null);
    }

    [Fact]
    public async Task A_transfer_does_not_delete_a_foreign_volume_with_the_name_of_its_own()
    {
        var volume = await CreateVolumeAsync(owner: null, name: "gantry-incoming.data");

        await new StagingVolume(_worker.Engine, Volumes, "data").TryRemoveAsync();

        Assert.NotNull(await Volumes.FindAsync(volume.Name, Ct));
    }

    [Theory]
    [InlineData("shop", false)]
    [InlineData("bank", true)]
    [InlineData(null, true)]
    public async Task A_task_refuses_an_anonymous_volume_that_its_stack_did_not_create(string? stack, bool isRefused)
    {
        await CreateVolumeAsync(stack, GantryObjectLabels.Stack);

        var failure = await Record.ExceptionAsync(() =>
            Volumes.EnsureAnonymousAsync(new VolumeSpec("data") { Stack = "shop" }, onWaiting: Assert.Fail, Ct)
        );

        Assert.Equal(isRefused ? typeof(EngineException) : null, failure?.GetType());
    }

    [Theory]
    [InlineData(Ours, "front", "front", true)]
    [InlineData(Ours, "back", "front", false)]
    [InlineData(Ours, "front", "back", false)]
    [InlineData("other", "front", "front", false)]
    [InlineData(null, "front", "front", false)]
    public async Task Only_an_unneeded_network_of_this_cluster_is_deleted(
        string? cluster,
        string assigned,
        string inUse,
        bool isDeleted
    )
    {
        var id = await CreateNetworkAsync("back", cluster);
        AssignNetwork(assigned);

        await _worker.Node.Networks.RemoveUnusedAsync(new HashSet<string> { inUse }, Ct);

        Assert.Equal(isDeleted, !await HasNetworkAsync(id));
    }

    [Theory]
    [InlineData("other")]
    [InlineData(null)]
    public async Task A_foreign_network_with_a_needed_name_is_neither_used_nor_replaced(string? cluster)
    {
        var id = await CreateNetworkAsync("back", cluster);
        AssignNetwork("back");

        await Assert.ThrowsAsync<EngineException>(() =>
            _worker.Node.Networks.EnsureAsync("back", mustBePlain: false, Ct)
        );

        Assert.True(await HasNetworkAsync(id));
    }

    public ValueTask DisposeAsync() => _worker.DisposeAsync();

    private static Dictionary<string, string> CreateLabels(string label, string? owner) =>
        owner is null ? [] : new() { [label] = owner };

    private Task<VolumeDetails> CreateVolumeAsync(
        string? owner,
        string label = GantryObjectLabels.Cluster,
        string name = "data"
    ) => _worker.Engine.Volumes.CreateAsync(new(name) { Labels = CreateLabels(label, owner) }, Ct);

    private async Task<string> CreateNetworkAsync(string name, string? cluster)
    {
        await _worker.Engine.Networks.CreateAsync(
            new(name) { Labels = CreateLabels(GantryObjectLabels.Cluster, cluster) },
            Ct
        );
        return (await _worker.Engine.Networks.InspectAsync(name, Ct)).Id;
    }

    private void AssignNetwork(string name) =>
        _worker.Node.Networks.Assign([new(new(name), "shop", "10.128.0.0/24", [])]);

    private async Task<bool> HasNetworkAsync(string id) =>
        (await _worker.Engine.Networks.ListAsync(EngineObjectFilter.None, Ct)).Any(network => network.Id == id);
}
