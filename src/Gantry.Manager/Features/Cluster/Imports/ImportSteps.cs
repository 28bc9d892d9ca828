using Gantry.Compose.Importing;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Model.Ids;
using Gantry.Model.Importing;
using Gantry.Wire;

namespace Gantry.Manager.Features.Cluster.Imports;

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

        /// <summary>Sends each node one command for its items. Nodes that were removed from the cluster are skipped.</summary>
        public Task SendToNodesAsync<T>(
            IEnumerable<T> items,
            Func<T, NodeId> getNode,
            Func<IReadOnlyList<T>, NodeCommand<NoResult>> createCommand,
            CancellationToken ct
        ) =>
            Task.WhenAll(
                items
                    .GroupBy(getNode)
                    .Where(node => attempt.State.Find(node.Key) is not null)
                    .Select(node => attempt.SendAsync(node.Key, createCommand([.. node]), ct))
            );

        /// <param name="labels">Each <c>KEY=VALUE</c>.</param>
        public Task WaitForStopAsync(StackImport import, IReadOnlyList<string> labels, CancellationToken ct) =>
            attempt.SendToNodesAsync(
                import.Nodes,
                node => node,
                _ => new NodeCommand.WaitForContainersToStop(labels),
                ct
            );

        /// <summary>Sends a command to each node that has unnamed volumes of the import.</summary>
        public Task SendForUnnamedVolumesAsync(
            StackImport import,
            Func<IReadOnlyList<UnnamedVolume>, NodeCommand<NoResult>> createCommand,
            CancellationToken ct
        ) => attempt.SendToNodesAsync(import.UnnamedVolumes, volume => volume.NodeId, createCommand, ct);

        /// <summary>Moves the files of the unnamed volumes to Gantry's volumes. Their containers must have stopped.</summary>
        public Task MoveUnnamedVolumesAsync(StackImport import, CancellationToken ct) =>
            attempt.SendForUnnamedVolumesAsync(
                import,
                volumes => new NodeCommand.MoveVolumeFiles(volumes, IsReverse: false, IsDryRun: false),
                ct
            );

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
