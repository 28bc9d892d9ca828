using System.Text;
using Gantry.Model.Importing;
using Gantry.Model.NodeOperations;
using Gantry.Worker.Commands;
using Gantry.Worker.Volumes;
using static Gantry.Wire.NodeCommand;

namespace Gantry.Worker.Docker.Imports;

/// <summary>Runs the commands of an import and of its undo.</summary>
internal sealed class ImportCommands(
    IEngine engine,
    IEngineJsonApi json,
    NodeVolumeProvisioner volumes,
    TimeProvider time
)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ReadyInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromMinutes(3);

    private readonly EngineInventoryReader _inventory = new(engine, json);
    private readonly UnnamedVolumeMover _unnamed = new(json, volumes);

    public void AddTo(NodeCommandTable table)
    {
        table.Add<ReadInventory, byte[]>(
            async (read, call) =>
                Encoding.UTF8.GetBytes((await _inventory.ReadAsync(read.Source, call.Aborted)).ToJsonString())
        );
        table.Add<ReadContainerFile, byte[]>(
            (read, call) => _inventory.ReadFileAsync(read.Container, read.Path, call.Aborted)
        );
        table.Add<HoldVolumes>((hold, call) => _unnamed.HoldAsync(hold.Containers, call.Aborted));
        table.Add<ReleaseVolumes>((release, call) => _unnamed.ReleaseAsync(release.Containers, call.Aborted));
        table.Add<MoveVolumeFiles>((move, call) => _unnamed.MoveAsync(move, call.Aborted));
        table.Add<CheckVolumes>((check, call) => CheckVolumesAsync(check.Names, call.Aborted));
        table.Add<CheckServices>(
            (check, call) => CheckServicesAsync(GetSwitch(check.Source), check.Services, call.Aborted)
        );
        table.Add<SuspendServices>(
            (suspend, call) =>
                Task.WhenAll(
                    suspend.Services.Select(service => GetSwitch(suspend.Source).SuspendAsync(service, call.Aborted))
                )
        );
        table.Add<ResumeServices>(
            (resume, call) =>
                resume.WaitsUntilReady
                    ? ResumeAsync(GetSwitch(resume.Source), resume.Services, call.Aborted)
                    : Task.WhenAll(
                        resume.Services.Select(service => GetSwitch(resume.Source).ResumeAsync(service, call.Aborted))
                    )
        );
        table.Add<WaitForContainersToStop>((wait, call) => WaitForStopAsync(wait.Labels, call.Aborted));
    }

    private static async Task CheckServicesAsync(
        IServiceSwitch source,
        IReadOnlyList<ImportedService> services,
        CancellationToken ct
    )
    {
        foreach (var service in services)
        {
            if (!await source.ExistsAsync(service, ct))
                throw new NodeOperationException(
                    $"The old definition of {service.Name} no longer exists, so it cannot be handed back."
                );
        }
    }

    private async Task CheckVolumesAsync(IReadOnlyList<string> names, CancellationToken ct)
    {
        foreach (var name in names)
        {
            if (await volumes.FindAsync(name, ct) is null)
                throw new NodeOperationException(
                    $"Volume {name} was deleted. Restore it, or run 'docker volume create {name}' on that node to start with an empty volume."
                );
        }
    }

    private IServiceSwitch GetSwitch(ImportSource source) =>
        source == ImportSource.Swarm ? new SwarmServiceSwitch(json) : new ComposeServiceSwitch(engine, json);

    // A service that does not become ready must not keep the later ones stopped.
    private async Task ResumeAsync(IServiceSwitch source, IReadOnlyList<ImportedService> services, CancellationToken ct)
    {
        var waiting = new List<ImportedService>();
        foreach (var stage in services.GroupBy(service => service.Order).OrderBy(stage => stage.Key))
        {
            await Task.WhenAll(stage.Select(service => source.ResumeAsync(service, ct)));
            waiting.AddRange(stage);
            for (var since = time.GetTimestamp(); time.GetElapsedTime(since) < ReadyTimeout; )
            {
                var ready = await Task.WhenAll(waiting.Select(service => source.IsReadyAsync(service, ct)));
                waiting = [.. waiting.Where((_, index) => !ready[index])];
                if (waiting.Count == 0)
                    break;
                await Task.Delay(ReadyInterval, time, ct);
            }
        }

        if (waiting.Count > 0)
            throw new NodeOperationException(
                $"All services were started again, but these are not ready: {string.Join(", ", waiting.Select(s => s.Name))}. Check them with docker."
            );
    }

    private async Task WaitForStopAsync(IReadOnlyList<string> labels, CancellationToken ct)
    {
        foreach (var filter in labels.Select(EngineObjectFilter.FromLabel))
        {
            while ((await engine.Containers.ListAsync(filter, all: false, ct)).Count > 0)
                await Task.Delay(PollInterval, time, ct);
        }
    }
}
