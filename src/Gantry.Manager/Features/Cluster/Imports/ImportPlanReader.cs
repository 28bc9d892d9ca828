using System.Text.Json.Nodes;
using Gantry.Compose.Importing;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Importing;
using Gantry.Model.Json;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Cluster.Imports;

/// <summary>Asks the nodes what Swarm or Compose runs, and plans its import. It changes nothing.</summary>
internal sealed class ImportPlanReader(StateStore store, NodeClient client, StackAdmissionChecks checks)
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
        var command = new NodeCommand.ReadInventory(source);
        var own = Parse(node, await client.CallAsync(node.Id, command, ct));
        if (source == ImportSource.Swarm && !own.Json.IsTrue("Info.Swarm.ControlAvailable"))
            throw ApiProblemFactory.CreateRefused(
                $"Node {node.Name} is not a manager of a Swarm. Name one that is with --node."
            );

        // The plan reports a node that is needed, but has not answered.
        var others = client.ReadyNodes.Where(other => source == ImportSource.Swarm && other.Id != node.Id);
        List<EngineInventory> engines =
        [
            .. (await client.CallAsync(others, command, ct))
                .Answers.Select(other => Parse(other.Node, other.Answer))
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

    private static EngineInventory Parse(Node node, byte[] json) => new(node, JsonNode.Parse(json) ?? new JsonObject());
}
