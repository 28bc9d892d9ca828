using Gantry.Compose.Importing;
using Gantry.Manager.Features.NodeOperations;
using Gantry.Model.Importing;
using Gantry.Model.NodeOperations;

namespace Gantry.Manager.Features.Imports;

/// <summary>The steps that an import and its undo have in common. Each is safe to repeat.</summary>
internal static class ImportSteps
{
    extension(NodeOperationAttempt attempt)
    {
        /// <summary>Returns when none of the services' containers runs.</summary>
        public async Task SuspendAsync(
            StackImport import,
            IReadOnlyList<ImportedService> services,
            CancellationToken ct
        )
        {
            await attempt.LogAsync(
                $"Stopping {string.Join(", ", services.Select(service => service.Name))} in {import.Source}.",
                ct
            );
            await attempt.SendAsync(import.NodeId, new NodeCommand.SuspendServices(import.Source, services), ct);
            if (import.Source == ImportSource.Swarm)
                await attempt.WaitForStopAsync(
                    import,
                    [.. services.Select(service => $"{SwarmStackReader.ServiceIdLabel}={service.Ids[0]}")],
                    ct
                );
        }

        /// <param name="labels">Each <c>KEY=VALUE</c>.</param>
        public Task WaitForStopAsync(StackImport import, IReadOnlyList<string> labels, CancellationToken ct) =>
            Task.WhenAll(
                import
                    .Nodes.Where(node => attempt.State.Find(node) is not null)
                    .Select(node => attempt.SendAsync(node, new NodeCommand.WaitForContainersToStop(labels), ct))
            );

        /// <summary>Sends a command to each node that has unnamed volumes of the import, unless it was removed.</summary>
        public Task SendForUnnamedVolumesAsync(
            StackImport import,
            Func<IReadOnlyList<UnnamedVolume>, NodeCommand> createCommand,
            CancellationToken ct
        ) =>
            Task.WhenAll(
                import
                    .UnnamedVolumes.Where(volume => attempt.State.Find(volume.NodeId) is not null)
                    .GroupBy(volume => volume.NodeId)
                    .Select(volumes => attempt.SendAsync(volumes.Key, createCommand([.. volumes]), ct))
            );

        /// <summary>Moves the files of the unnamed volumes to Gantry's volumes. Their containers must have stopped.</summary>
        public async Task MoveUnnamedVolumesAsync(StackImport import, CancellationToken ct)
        {
            await attempt.SendForUnnamedVolumesAsync(
                import,
                volumes => new NodeCommand.MoveVolumeFiles(volumes, IsReverse: false, IsDryRun: false),
                ct
            );
            await attempt.UpdateAsync(change => change.Tx.Put(import with { IsMoved = true }), ct);
        }

        public Task ReleaseUnnamedVolumesAsync(StackImport import, CancellationToken ct) =>
            import.Source == ImportSource.Swarm
                ? attempt.SendForUnnamedVolumesAsync(
                    import,
                    volumes => new NodeCommand.ReleaseVolumes(GetContainers(volumes)),
                    ct
                )
                : Task.CompletedTask;
    }

    public static List<string> GetContainers(IEnumerable<UnnamedVolume> volumes) =>
        [.. volumes.Select(volume => volume.Container).Distinct()];
}
