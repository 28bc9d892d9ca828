using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gantry.Model.Migrations;

/// <summary>Part of <see cref="UnversionedDataMigration"/>: turns the texts in an operation's <c>values</c> into typed members.</summary>
internal static class UntypedOperationConverter
{
    public static void Convert(JsonObject operation)
    {
        if (operation.Take("values") is not JsonObject { Count: > 0 } values)
            return;

        SetIfPresent(operation, "repositoryStack", values.Take("repository"));
        SetIfPresent(operation, "member", values.Take("member"));
        SetIfPresent(operation, "swarm", values.Take("swarm"));
        switch ((string?)operation["type"])
        {
            case "restoreVolumes":
                SetInputOrFail(operation, "restore", ReadRestore(values));
                break;
            case "failOverVolume":
                SetInputOrFail(operation, "failover", ReadFailover(values));
                break;
            case "import":
                SetInputOrFail(operation, "import", ReadImport(values));
                break;
            case "reboot":
                SetInputOrFail(operation, "reboot", ReadReboot(values));
                break;
            case "drillBackup" when HasAll(values, "backup", "name"):
                operation["drill"] = new JsonObject
                {
                    ["backup"] = values.Take("backup"),
                    ["name"] = values.Take("name"),
                };
                break;
            default:
                break;
        }
    }

    private static void SetIfPresent(JsonObject json, string member, JsonNode? value)
    {
        if (value is not null)
            json[member] = value;
    }

    /// <param name="input">Null if the values lack a part of it. The operation must not run on a guess.</param>
    private static void SetInputOrFail(JsonObject operation, string member, JsonObject? input)
    {
        SetIfPresent(operation, member, input);
        var hasEnded = (string?)operation["state"] is "succeeded" or "failed" or "cancelled";
        if (input is not null || hasEnded)
            return;

        operation["state"] = "failed";
        operation["endedAt"] = operation["queuedAt"]?.DeepClone();
        operation["problem"] =
            "An earlier version stored only a part of its input. Repeat the command that started it.";
    }

    private static JsonObject? ReadRestore(JsonObject values)
    {
        if (!HasAll(values, "backup", "snapshots", "volumes"))
            return null;
        return new JsonObject
        {
            ["backup"] = values.Take("backup"),
            ["snapshots"] = SplitWords(values["snapshots"]!),
            ["volumes"] = SplitWords(values["volumes"]!),
            ["path"] = values.Take("path"),
            ["isInstalled"] = values.ContainsKey("installed"),
        };
    }

    private static JsonObject? ReadFailover(JsonObject values)
    {
        if (!HasAll(values, "volumes", "sync"))
            return null;
        return new JsonObject { ["volumes"] = SplitWords(values["volumes"]!), ["syncedAt"] = values.Take("sync") };
    }

    private static JsonObject? ReadImport(JsonObject values)
    {
        if (!HasAll(values, "source", "stacks", "fingerprint"))
            return null;
        return new JsonObject
        {
            ["source"] = ToCamelCase(values["source"]!),
            ["stacks"] = SplitWords(values["stacks"]!),
            ["fingerprint"] = values.Take("fingerprint"),
        };
    }

    private static JsonObject? ReadReboot(JsonObject values)
    {
        if (!HasAll(values, "bootId", "availability"))
            return null;
        return new JsonObject
        {
            ["bootId"] = values.Take("bootId"),
            ["availability"] = ToCamelCase(values["availability"]!),
        };
    }

    private static bool HasAll(JsonObject values, params string[] names) => names.All(name => values[name] is not null);

    private static JsonArray SplitWords(JsonNode text) =>
        new([.. text.GetValue<string>().Split(' ').Select(word => JsonValue.Create(word))]);

    private static string ToCamelCase(JsonNode text) => JsonNamingPolicy.CamelCase.ConvertName(text.GetValue<string>());
}
