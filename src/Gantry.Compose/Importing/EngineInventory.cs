using System.Text.Json.Nodes;
using Gantry.Model.Json;
using Gantry.Model.Nodes;

namespace Gantry.Compose.Importing;

/// <summary>What the engine of one node has, apart from Gantry's own containers.</summary>
/// <param name="Json">The result of the command <c>ReadInventory</c>: the engine's own objects, by kind.</param>
public sealed record EngineInventory(Node Node, JsonNode Json)
{
    /// <summary>Empty if the engine is in no Swarm.</summary>
    public string SwarmNodeId => Json.GetText("Info.Swarm.NodeID");

    /// <summary>Returns the containers with a label of this value, in a stable order.</summary>
    public IEnumerable<JsonNode> FindContainers(string label, string value) =>
        Json.GetItems("Containers")
            .Where(container => container.GetTextMap("Config.Labels").GetValueOrDefault(label) == value)
            .OrderBy(container => container.GetText("Name"), StringComparer.Ordinal);

    /// <param name="kind">For example <c>Volumes</c>.</param>
    /// <param name="path">The member that identifies an object, for example <c>Name</c>.</param>
    public JsonNode? FindObject(string kind, string path, string value) =>
        Json.GetItems(kind).Find(item => item.GetText(path) == value);
}
