using Gantry.Model.Volumes;
using Gantry.UnitTests.Store;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes;

namespace Gantry.UnitTests.Worker.Volumes;

/// <summary>A restore into a volume that a running task of this cluster mounts.</summary>
public sealed class VolumeRestoreGuardTests
{
    private const string Name = "shop_data";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <param name="state">That of the copy; null if it has no marker.</param>
    /// <param name="minutes">How long the task takes to stop.</param>
    [Theory]
    [InlineData(VolumeCopyState.Current, 9, false)]
    [InlineData(VolumeCopyState.Current, 10, true)]
    [InlineData(null, 1, true)]
    public async Task A_restore_waits_only_for_a_task_that_it_may_stop_and_that_stops_in_time(
        VolumeCopyState? state,
        int minutes,
        bool isRefused
    )
    {
        using var folder = new TemporaryFolder();
        await using var worker = new WorkerNode();
        worker.Engine.VolumesFolder = folder.Path;
        var volume = await worker.Node.Volumes.CreateAsync(new(Name), mustBePlain: false, Ct);
        if (state is { } marked)
            VolumeFolder.GetPlain(volume).WriteMarker(new(Name, 1, marked));
        var container = await StartTaskAsync(worker);
        var timers = worker.Time.Waiting;

        var preparing = new VolumeRestoreGuard(worker.Node.Volumes, worker.Time).StopTasksAsync([volume], Ct);
        await WaitUntilIdleAsync();
        worker.Time.Pause(TimeSpan.FromMinutes(minutes));
        await WaitUntilIdleAsync();
        worker.Engine.EndContainer(container, exitCode: 0);
        await worker.AdvanceUntilAsync(() => preparing.IsCompleted);

        Assert.Equal(isRefused ? typeof(InvalidDataException) : null, preparing.Exception?.InnerException?.GetType());
        Assert.Equal(isRefused ? state : VolumeCopyState.Incomplete, VolumeFolder.GetPlain(volume).ReadMarker()?.State);

        Task WaitUntilIdleAsync() =>
            WorkerNode.WaitUntilAsync(() => preparing.IsCompleted || worker.Time.Waiting > timers);
    }

    private static async Task<string> StartTaskAsync(WorkerNode worker)
    {
        worker.Engine.AddLocalImage("sim:runs");
        var request = new CreateContainerRequest
        {
            Image = "sim:runs",
            Labels = new Dictionary<string, string> { [GantryObjectLabels.Cluster] = WorkerNode.Cluster },
            HostConfig = new()
            {
                Mounts =
                [
                    new()
                    {
                        Type = "volume",
                        Source = Name,
                        Target = "/data",
                    },
                ],
            },
        };
        var container = await worker.Engine.Containers.CreateAsync("db", request, platform: null, Ct);
        await worker.Engine.Containers.StartAsync(container.Id, Ct);
        return container.Id;
    }
}
