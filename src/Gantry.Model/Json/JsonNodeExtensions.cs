using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gantry.Model.Json;

/// <summary>
/// Reads JSON whose unknown members must be kept or reported, such as the engine's objects. A path has dots between its
/// levels, for example <c>Spec.Name</c>. A missing member has the default value of its type.
/// </summary>
public static class JsonNodeExtensions
{
    extension(JsonNode? node)
    {
        public JsonNode? Find(string path) => path.Split('.').Aggregate(node, (at, key) => (at as JsonObject)?[key]);

        public string GetText(string path) => node.Find(path)?.ToString() ?? "";

        public long GetNumber(string path) =>
            node.Find(path) is { } value
            && long.TryParse(value.ToString(), CultureInfo.InvariantCulture, out var number)
                ? number
                : 0;

        public bool IsTrue(string path) => node.Find(path)?.GetValueKind() == JsonValueKind.True;

        public List<JsonNode> GetItems(string path) => [.. (node.Find(path) as JsonArray ?? []).OfType<JsonNode>()];

        public List<string> GetTexts(string path) => node.GetItems(path).ConvertAll(item => item.ToString());

        public List<KeyValuePair<string, JsonNode?>> GetMembers(string path) =>
            [.. node.Find(path) as JsonObject ?? []];

        /// <summary>Reads a mapping whose keys may contain dots, such as labels.</summary>
        public Dictionary<string, string> GetTextMap(string path) =>
            node.GetMembers(path).ToDictionary(member => member.Key, member => member.Value?.ToString() ?? "");
    }
}
