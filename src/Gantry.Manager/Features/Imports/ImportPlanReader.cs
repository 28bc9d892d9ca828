using System.Text.Json.Nodes;
using Gantry.Compose.Importing;
using Gantry.Manager.Features.NodeOperations;
using Gantry.Manager.Features.Stacks;
using Gantry.Manager.Operations;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Importing;
using Gantry.Model.Json;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;

namespace Gantry.Manager.Features.Imports;

/// <summary>Asks the nodes what Swarm or Compose runs, and plans its import. It changes nothing.</summary>
internal sealed class ImportPlanReader(StateStore store, NodeCommandClient client, StackAdmissionChecks checks)
{
    /// <param name="names">The stacks to import; none selects all that are not imported yet.</param>
    /// <exception cref="NodeOperationException">The node does not answer.</exception>
    /// <exception cref="ApiProblemException">There is nothing to import, or the stacks cannot be imported alone.</exception>
    public async Task<List<PlannedImport>> ReadAsync(
        ImportSource source,
        Node node,
        IReadOnlyList<string> names,
        CancellationToken ct
    )
    {
        var own = await ReadAsync(source, node, ct);
        if (source == ImportSource.Swarm && !own.Json.IsTrue("Info.Swarm.ControlAvailable"))
            throw ApiProblemFactory.CreateRefused(
                $"Node {node.Name} is not a manager of a Swarm. Name one that is with --node."
            );

        var others = WorkerStreamOpener
            .GetReachableNodes(store.Current)
            .Where(other => source == ImportSource.Swarm && other.Id != node.Id);
        List<EngineInventory> engines =
        [
            .. (await Task.WhenAll(others.Select(other => TryReadAsync(source, other, ct))))
                .OfType<EngineInventory>()
                .Append(own)
                .OrderBy(engine => engine.Node.Name, StringComparer.Ordinal),
        ];

        var state = store.Current;
        var stacks =
            source == ImportSource.Swarm
                ? new SwarmStackReader(own, engines).Read()
                : new ComposeProjectReader(own).Read();
        return ImportGrouping
            .Select(state, stacks, names, node)
            .ConvertAll(group => new ImportPlanner(state, checks, source, own, engines, group).Plan());
    }

    private async Task<EngineInventory> ReadAsync(ImportSource source, Node node, CancellationToken ct)
    {
        var result = await client.SendAsync(node.Id, new NodeCommand.ReadInventory(source), onOutput: null, ct);
        return new EngineInventory(node, JsonNode.Parse(result.Content) ?? new JsonObject());
    }

    // The plan reports a node that is needed, but has not answered.
    private async Task<EngineInventory?> TryReadAsync(ImportSource source, Node node, CancellationToken ct)
    {
        try
        {
            return await ReadAsync(source, node, ct);
        }
        catch (NodeOperationException)
        {
            return null;
        }
    }
}
