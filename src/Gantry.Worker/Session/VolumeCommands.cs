using Gantry.Model.NodeOperations;
using Gantry.Model.Volumes;
using Gantry.Wire;
using Gantry.Worker.Commands;
using Gantry.Worker.Tasks;
using Gantry.Worker.Volumes;
using Gantry.Worker.Volumes.Backups;
using Gantry.Worker.Volumes.Standbys;
using static Gantry.Wire.NodeCommand;

namespace Gantry.Worker.Session;

/// <summary>The manager's commands about volumes.</summary>
internal sealed class VolumeCommands(TaskRunnerContext context, RepositoryConnector repositories, TimeProvider time)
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
                return VolumeInspector.InspectAsync(engine, inspect, call.Aborted);
            }
        );
        table.Add<InspectFolders, IReadOnlyList<VolumeDiskUsage>>(
            (inspect, call) => context.HostFolders.InspectAsync(inspect.Paths, call.Aborted)
        );
        table.Add<CompareFiles, FileComparison>(
            (compare, call) => context.ProjectMounts.CompareAsync(compare, call.Aborted)
        );
        table.Add<RemoveVolume>(
            async (remove, call) =>
            {
                if (await volumes.RemoveNamedAsync(remove.Name, remove.AllowsForeign, call.Aborted) is { } problem)
                    throw new NodeOperationException(problem);
            }
        );
        var kept = new KeptCopyInspector(volumes);
        table.Add<MeasureKeptCopy>((measure, call) => kept.MeasureAsync(measure, call.Aborted));
        table.Add<ExpireKeptCopy, bool>((expire, call) => kept.ExpireAsync(expire, call.Aborted));
        var keptInstaller = new KeptCopyInstaller(volumes, new VolumeInstaller(volumes, archiver, time));
        table.Add<InstallKeptCopy, IReadOnlyList<string>>(
            (install, call) => keptInstaller.RunAsync(install, call.Aborted)
        );
        table.AddStream<SendVolumes>(archiver.SendAsync);
        table.AddStream<ReceiveVolume>(
            (receive, stream, ct) =>
                archiver.ReceiveAsync(receive.Spec, receive.IsForced, receive.MustBePlain, stream, ct)
        );
        var source = new VolumeCopySource(volumes, archiver.Pauser, repositories.WorkFolder, time);
        table.AddStream<SendVolumeCopy>(source.RunAsync);
        table.AddStream<ReceiveVolumeCopy>(
            (receive, stream, ct) =>
                new VolumeMoveTarget(engine, volumes, time).RunAsync(receive.Spec, receive.RequiredBytes, stream, ct)
        );
        var standbys = new StandbyTarget(volumes, time);
        table.Add<GetLineages, IReadOnlyList<string>>((get, call) => source.GetLineagesAsync(get.Names, call.Aborted));
        table.Add<AssignStandby, IReadOnlyList<string>>((assign, call) => standbys.AssignAsync(assign, call.Aborted));
        table.AddStream<ReceiveStandby>(standbys.ReceiveAsync);
        table.Add<SettleStandby, DateTimeOffset?>((settle, call) => standbys.SettleAsync(settle, call.Aborted));
        table.Add<FindStandbyDamage, StandbyDamage?>((find, call) => standbys.FindDamageAsync(find, call.Aborted));
        table.Add<InstallStandby, IReadOnlyList<string>>(
            (install, call) => standbys.InstallAsync(install, call.Aborted)
        );
        var snapshots = new HeldSnapshots(context, repositories.WorkFolder, time);
        table.AddStream<HoldSnapshot>(snapshots.HoldAsync);
        table.Add<BackUpVolumes, string?>((backUp, call) => BackUpAsync(backUp, snapshots, call));
        table.Add<RestoreVolumes, IReadOnlyList<string>>(RestoreAsync);
    }

    private Task<string?> BackUpAsync(BackUpVolumes command, HeldSnapshots snapshots, NodeCall call) =>
        repositories.RunAsync(
            command.Repository,
            restic =>
                new VolumeUploader(
                    context,
                    command,
                    restic with
                    {
                        IsLowPriority = true,
                        OnProgress = call.ReportAsync,
                    },
                    snapshots,
                    time
                ).RunAsync(call.Aborted),
            call.Aborted
        );

    private Task<IReadOnlyList<string>> RestoreAsync(RestoreVolumes command, NodeCall call) =>
        repositories.RunAsync(
            command.Repository,
            restic =>
                new VolumeRestorer(context, command, restic with { OnProgress = call.ReportAsync }, time).RunAsync(
                    call.Aborted
                ),
            call.Aborted
        );
}
