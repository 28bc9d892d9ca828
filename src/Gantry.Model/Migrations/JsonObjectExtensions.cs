using System.Text.Json.Nodes;

namespace Gantry.Model.Migrations;

/// <summary>The edits that migrations share.</summary>
internal static class JsonObjectExtensions
{
    /// <summary>Removes a member, so that its value can be put elsewhere.</summary>
    /// <returns>Its value; null if it is missing.</returns>
    public static JsonNode? Take(this JsonObject json, string member)
    {
        var value = json[member];
        json.Remove(member);
        return value;
    }
}
