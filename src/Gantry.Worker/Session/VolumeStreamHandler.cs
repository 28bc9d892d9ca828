using Gantry.Model.Volumes;
using Gantry.Model.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Tasks;
using Gantry.Worker.Volumes;

namespace Gantry.Worker.Session;

/// <summary>Answers the manager's stream requests about volumes. Other requests get no answer.</summary>
internal sealed class VolumeStreamHandler(TaskRunnerContext context, TimeProvider time)
{
    private readonly VolumeDiskUsageReader _usage = new(context.Engine, time);

    public Task RunAsync(WorkerStreamRequest request, Stream stream, CancellationToken ct)
    {
        var spec = request.VolumeSpec ?? new VolumeSpec(request.Volume ?? "");
        switch (request.Kind)
        {
            case WorkerStreamType.SendVolume:
                return context.VolumeContents.SendAsync(spec.Name, request.IsPaused, request.MustBePlain, stream, ct);
            case WorkerStreamType.ReceiveVolume:
                return context.VolumeContents.ReceiveAsync(spec, request.IsForced, request.MustBePlain, stream, ct);
            case WorkerStreamType.RemoveVolume:
                return RemoveAsync(spec.Name, request.IsForced, stream, ct);
            case WorkerStreamType.VolumeUses:
                return SendUsageAsync(request, stream, ct);
            case WorkerStreamType.InspectVolumes:
                return InspectAsync(request, stream, ct);
            case WorkerStreamType.SendVolumeCopy:
                return new VolumeMoveSource(context.Engine, context.Volumes, time).RunAsync(spec.Name, stream, ct);
            case WorkerStreamType.ReceiveVolumeCopy:
                return new VolumeMoveTarget(context.Engine, context.Volumes, time).RunAsync(
                    spec,
                    request.RequiredBytes,
                    stream,
                    ct
                );
            default:
                return request is { Kind: WorkerStreamType.PrepareImage, Task: { } task }
                    ? PrepareImageAsync(task, stream, ct)
                    : Task.CompletedTask;
        }
    }

    private async Task RemoveAsync(string volume, bool allowsForeign, Stream stream, CancellationToken ct) =>
        await stream.WriteMessageAsync(
            new VolumeOperationResult(await context.Volumes.RemoveNamedAsync(volume, allowsForeign, ct)),
            ct
        );

    private async Task SendUsageAsync(WorkerStreamRequest request, Stream stream, CancellationToken ct) =>
        await stream.WriteAsync(JsonWithoutDefaults.WriteBytes(await _usage.ReadAsync(request.IsMeasured, ct)), ct);

    private async Task InspectAsync(WorkerStreamRequest request, Stream stream, CancellationToken ct)
    {
        context.Volumes.RequestReport();
        await stream.WriteMessageAsync(
            await VolumeInspector.InspectAsync(context.Engine, request.Volumes, request.IsMeasured, ct),
            ct
        );
    }

    private async Task PrepareImageAsync(AssignedTask task, Stream stream, CancellationToken ct)
    {
        string? problem = null;
        try
        {
            await context.Images.EnsureAsync(
                task.Image,
                task.Container,
                progress: _ => { },
                ct,
                task.ImageContent,
                task.Stack
            );
        }
        catch (EngineException ex)
        {
            problem = ex.Message;
        }

        await stream.WriteMessageAsync(new VolumeOperationResult(problem), ct);
    }
}
