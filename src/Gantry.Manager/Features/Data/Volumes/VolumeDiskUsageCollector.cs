using Gantry.Manager.NodeCalls;
using Gantry.Model.Api;
using Gantry.Model.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.Volumes;

/// <summary>Asks all nodes for the disk usage of their volumes.</summary>
internal sealed class VolumeDiskUsageCollector(NodeClient nodeClient)
{
    public Task<VolumeDiskUsageResponse> ReadAsync(bool isMeasured, CancellationToken ct) =>
        CollectAsync(new NodeCommand.ListVolumes(isMeasured), ct);

    /// <summary>Measures only the volumes of one stack, and those that its services use.</summary>
    public Task<VolumeDiskUsageResponse> MeasureAsync(Snapshot state, string stack, CancellationToken ct)
    {
        var services = state.GetServices(stack).Select(service => service.FullName).ToList();
        var volumes = VolumeItemMapper
            .GetAll(state)
            .Where(volume => volume.Stack == stack || volume.UsedBy.Intersect(services).Any());
        return CollectAsync(
            new NodeCommand.InspectVolumes([.. volumes.Select(volume => volume.Name)], IsMeasured: true),
            ct
        );
    }

    private async Task<VolumeDiskUsageResponse> CollectAsync(
        NodeCommand<IReadOnlyList<VolumeDiskUsage>> command,
        CancellationToken ct
    )
    {
        var results = await nodeClient.CallAllAsync(command, ct);
        return new VolumeDiskUsageResponse(
            [
                .. results
                    .Answers.SelectMany(a => a.Answer.Select(v => v with { Node = a.Node.Name }))
                    .OrderBy(v => v.Name, StringComparer.Ordinal)
                    .ThenBy(v => v.Node, StringComparer.Ordinal),
            ],
            results.Missing
        );
    }
}
