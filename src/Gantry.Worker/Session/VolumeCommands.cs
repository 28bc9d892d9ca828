using Gantry.Model.NodeOperations;
using Gantry.Model.Volumes;
using Gantry.Worker.Commands;
using Gantry.Worker.Tasks;
using Gantry.Worker.Volumes;
using static Gantry.Model.Wire.NodeCommand;

namespace Gantry.Worker.Session;

/// <summary>The manager's commands about volumes.</summary>
internal sealed class VolumeCommands(TaskRunnerContext context, TimeProvider time)
{
    public void AddTo(NodeCommandTable table)
    {
        var (engine, volumes, archiver) = (context.Engine, context.Volumes, context.VolumeContents);
        var usage = new VolumeDiskUsageReader(engine, time);
        table.Add<ListVolumes, IReadOnlyList<VolumeDiskUsage>>(
            (list, call) => usage.ReadAsync(list.IsMeasured, call.Aborted)
        );
        table.Add<InspectVolumes, IReadOnlyList<VolumeDiskUsage>>(
            (inspect, call) =>
            {
                volumes.RequestReport();
                return VolumeInspector.InspectAsync(engine, inspect.Names, inspect.IsMeasured, call.Aborted);
            }
        );
        table.Add<RemoveVolume>(
            async (remove, call) =>
            {
                if (await volumes.RemoveNamedAsync(remove.Name, remove.AllowsForeign, call.Aborted) is { } problem)
                    throw new NodeOperationException(problem);
            }
        );
        table.AddStream<SendVolumes>(archiver.SendAsync);
        table.AddStream<ReceiveVolume>(
            (receive, stream, ct) =>
                archiver.ReceiveAsync(receive.Spec, receive.IsForced, receive.MustBePlain, stream, ct)
        );
        table.AddStream<SendVolumeCopy>(
            (send, stream, ct) => new VolumeMoveSource(engine, volumes, time).RunAsync(send.Name, stream, ct)
        );
        table.AddStream<ReceiveVolumeCopy>(
            (receive, stream, ct) =>
                new VolumeMoveTarget(engine, volumes, time).RunAsync(receive.Spec, receive.RequiredBytes, stream, ct)
        );
    }
}
