using System.Text.Json.Nodes;

namespace Gantry.Model.Migrations;

/// <summary>Data version 1: converts the forms that builds without a data version have stored.</summary>
public static class UnversionedDataMigration
{
    private const int NodeKind = 7;
    private const int CredentialKind = 19;
    private const int OperationKind = 32;
    private const int GitSourceKind = 39;

    private static readonly TimeSpan MaxJobLifetime = TimeSpan.FromDays(7);

    public static DataMigration Create() =>
        new()
        {
            ObjectConverters = new Dictionary<int, Action<JsonObject>>
            {
                [NodeKind] = ListProblems,
                [CredentialKind] = SetPurpose,
                [OperationKind] = UntypedOperationConverter.Convert,
                [GitSourceKind] = PinRefOrPause,
            },
        };

    /// <summary>
    /// Converts a volume's record of delivered project files. That happens at each read, because a volume has no data
    /// version, and a restore can bring the old form back at any time.
    /// </summary>
    /// <returns>JSON, unless the text is damaged.</returns>
    public static string ConvertDeliveryRecord(string text)
    {
        // The old form has the digest of the tree, and two values that no longer apply.
        if (text.StartsWith('{') || text.Split(' ') is not [var tree, _, _])
            return text;
        return new JsonObject { ["Tree"] = tree, ["Handled"] = $"0/{tree}" }.ToJsonString();
    }

    // Without its problems, a node would seem fine until its next report.
    private static void ListProblems(JsonObject node)
    {
        var problems = new JsonArray();
        AddProblem("mesh_down", node.Take("meshProblem"), since: null);
        AddProblem("rules_failed", node.Take("rulesProblem"), since: null);
        if (node.Take("diskStalledSince") is { } stalledSince)
            AddProblem("disk_stalled", "writes to its data directory hang, so it cannot stop tasks", stalledSince);
        AddProblem("disk_unwritable", node.Take("diskProblem"), node.Take("diskUnwritableSince"));
        AddProblem("ingress_blocked", node.Take("ingressProblem"), node.Take("ingressBlockedSince"));
        if (problems.Count > 0)
            node["problems"] = problems;

        void AddProblem(string type, JsonNode? message, JsonNode? since)
        {
            if (message is null)
                return;
            JsonNode problem = new JsonObject
            {
                ["type"] = type,
                ["message"] = message,
                ["since"] = since,
            };
            problems.Add(problem);
        }
    }

    private static void SetPurpose(JsonObject credential)
    {
        var isFromLogin = (bool?)credential.Take("isFromLogin") is true;
        credential["storedPurpose"] ??= ChoosePurpose(credential, isFromLogin);
    }

    private static string ChoosePurpose(JsonObject credential, bool isFromLogin)
    {
        if ((string?)credential["kind"] == "session")
            return "browserLogin";
        if (isFromLogin)
            return "cliLogin";
        var lifetime = (DateTimeOffset?)credential["expiresAt"] - (DateTimeOffset?)credential["createdAt"];
        return lifetime <= MaxJobLifetime ? "job" : "automation";
    }

    // Only the repository knows whether a short name is a branch or a tag, and a branch must not take the place of a tag.
    private static void PinRefOrPause(JsonObject source)
    {
        if (source["pinnedRef"] is not null || (string?)source["settings"]?["ref"] is not { } name)
            return;
        if (name.StartsWith("refs/", StringComparison.Ordinal))
        {
            source["pinnedRef"] = name;
            return;
        }

        var stack = (string?)source["stack"];
        var reason =
            $"New commits are not deployed to stack {stack}, because an earlier version did not record whether '{name}' is a branch or a tag. To record it: gantry source update {stack} --ref {name}";
        var earlierReason = (string?)source["pauseReason"]?["message"] ?? "";
        if (earlierReason.EndsWith(reason, StringComparison.Ordinal))
            return;

        source["isPaused"] = true;
        source["pauseReason"] = new JsonObject
        {
            ["message"] = $"{earlierReason} {reason}".TrimStart(),
            ["since"] = (DateTimeOffset?)source["updatedAt"] ?? DateTimeOffset.UnixEpoch,
        };
    }
}
