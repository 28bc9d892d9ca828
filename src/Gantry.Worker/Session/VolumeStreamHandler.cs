using Gantry.Model.Volumes;
using Gantry.Model.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Tasks;
using Gantry.Worker.Volumes;

namespace Gantry.Worker.Session;

/// <summary>Answers the manager's stream requests about volumes. Other requests get no answer.</summary>
internal sealed class VolumeStreamHandler(TaskRunnerContext node, TimeProvider time)
{
    private readonly VolumeDiskUsageReader _usage = new(node.Engine, time);

    public Task RunAsync(WorkerStreamRequest request, Stream stream, CancellationToken ct)
    {
        var spec = request.VolumeSpec ?? new VolumeSpec(request.Volume ?? "");
        switch (request.Kind)
        {
            case WorkerStreamType.SendVolume:
                return node.VolumeContents.SendAsync(spec.Name, request.IsPaused, request.MustBePlain, stream, ct);
            case WorkerStreamType.ReceiveVolume:
                return node.VolumeContents.ReceiveAsync(spec, request.IsForced, request.MustBePlain, stream, ct);
            case WorkerStreamType.RemoveVolume:
                return RemoveAsync(spec.Name, request.IsForced, stream, ct);
            case WorkerStreamType.VolumeUses:
                return SendUsageAsync(request, stream, ct);
            case WorkerStreamType.InspectVolumes:
                return InspectAsync(request, stream, ct);
            case WorkerStreamType.SendVolumeCopy:
                return new VolumeMoveSource(node.Engine, node.Volumes, time).RunAsync(spec.Name, stream, ct);
            case WorkerStreamType.ReceiveVolumeCopy:
                return new VolumeMoveTarget(node.Engine, node.Volumes, time).RunAsync(spec, request.RequiredBytes, stream, ct);
            default:
                return request is { Kind: WorkerStreamType.PrepareImage, Task: { } task } ? PrepareImageAsync(task, stream, ct) : Task.CompletedTask;
        }
    }

    private async Task RemoveAsync(string volume, bool allowsForeign, Stream stream, CancellationToken ct) =>
        await stream.WriteMessageAsync(new VolumeOperationResult(await node.Volumes.RemoveNamedAsync(volume, allowsForeign, ct)), ct);

    private async Task SendUsageAsync(WorkerStreamRequest request, Stream stream, CancellationToken ct) =>
        await stream.WriteAsync(JsonWithoutDefaults.WriteBytes(await _usage.ReadAsync(request.IsMeasured, ct)), ct);

    private async Task InspectAsync(WorkerStreamRequest request, Stream stream, CancellationToken ct)
    {
        node.Volumes.RequestReport();
        await stream.WriteMessageAsync(await VolumeInspector.InspectAsync(node.Engine, request.Volumes, request.IsMeasured, ct), ct);
    }

    private async Task PrepareImageAsync(AssignedTask task, Stream stream, CancellationToken ct)
    {
        string? problem = null;
        try
        {
            await node.Images.EnsureAsync(task.Image, task.Container, progress: _ => { }, ct, task.ImageContent);
        }
        catch (EngineException ex)
        {
            problem = ex.Message;
        }

        await stream.WriteMessageAsync(new VolumeOperationResult(problem), ct);
    }
}
