using Gantry.Manager.Operations;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Volumes;
using Gantry.Model.Wire;

namespace Gantry.Manager.Features.Volumes;

/// <summary>Asks all nodes for the disk usage of their volumes.</summary>
internal sealed class VolumeDiskUsageCollector(StateStore store, WorkerStreamOpener streams)
{
    // A hundred bytes per volume: enough for ten thousand volumes.
    private const int MaxResponseBytes = 1 << 20;

    public async Task<VolumeDiskUsageResponse> ReadAsync(bool isMeasured, CancellationToken ct)
    {
        var results = await NodeQueryResults<IReadOnlyList<VolumeDiskUsage>>.ReadAsync(
            store,
            streams,
            id => new WorkerStreamRequest(id, WorkerStreamType.VolumeUses) { IsMeasured = isMeasured },
            MaxResponseBytes,
            ct
        );
        return new VolumeDiskUsageResponse(
            [
                .. results
                    .All.SelectMany(a => a.Answer.Select(v => v with { Node = a.Node.Name }))
                    .OrderBy(v => v.Name, StringComparer.Ordinal)
                    .ThenBy(v => v.Node, StringComparer.Ordinal),
            ],
            results.Missing
        );
    }
}
