using Gantry.Manager.NodeCalls;
using Gantry.Model.Api;
using Gantry.Wire;

namespace Gantry.Manager.Features.Volumes;

/// <summary>Asks all nodes for the disk usage of their volumes.</summary>
internal sealed class VolumeDiskUsageCollector(NodeClient nodeClient)
{
    public async Task<VolumeDiskUsageResponse> ReadAsync(bool isMeasured, CancellationToken ct)
    {
        var results = await nodeClient.CallAllAsync(new NodeCommand.ListVolumes(isMeasured), ct);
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
