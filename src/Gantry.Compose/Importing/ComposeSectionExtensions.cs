using System.Text.Json.Nodes;
using Gantry.Compose.Writing;
using Gantry.Model.Json;

namespace Gantry.Compose.Importing;

/// <summary>Fills a section of a compose file with values of the engine. Empty values and zeros are left out.</summary>
internal static class ComposeSectionExtensions
{
    private const long NanosPerTick = 100;

    extension(JsonObject section)
    {
        public JsonObject GetOrAddMap(string key) => (section[key] ??= new JsonObject()).AsObject();

        public JsonArray GetOrAddList(string key) => (section[key] ??= new JsonArray()).AsArray();

        public JsonObject Append(string key, JsonNode item)
        {
            section.GetOrAddList(key).Add(item);
            return section;
        }

        public JsonObject Append(string key, string text) =>
            section.Append(key, ComposeDocumentBuilder.WriteText(text));

        public JsonObject SetText(string key, string text, string defaultText = "") =>
            section.Add(key, text.Length > 0 && text != defaultText, () => ComposeDocumentBuilder.WriteText(text));

        public JsonObject SetTexts(string key, IEnumerable<string> texts) =>
            section.Add(key, texts.Any(), () => ComposeDocumentBuilder.WriteTexts(texts));

        public JsonObject SetTextMap(string key, IEnumerable<KeyValuePair<string, string>> map) =>
            section.Add(key, map.Any(), () =>
                ComposeDocumentBuilder.WriteTexts(
                    new SortedDictionary<string, string>(map.ToDictionary(), StringComparer.Ordinal)
                )
            );

        public JsonObject SetMap(string key, JsonObject map) => section.Add(key, map.Count > 0, () => map);

        public JsonObject SetFlag(string key, bool isSet) => section.Add(key, isSet, () => true);

        public JsonObject SetNumber(string key, long number) => section.Add(key, number != 0, () => number);

        public JsonObject SetDuration(string key, long nanos) =>
            section.Add(key, nanos != 0, () =>
                ComposeDocumentBuilder.WriteDuration(TimeSpan.FromTicks(nanos / NanosPerTick))
            );

        public JsonObject SetCpus(string key, long nanos) =>
            section.Add(key, nanos != 0, () => ComposeDocumentBuilder.WriteCpus(nanos));

        public JsonObject SetBytes(string key, long bytes) =>
            section.Add(key, bytes != 0, () => bytes % (1 << 20) == 0 ? $"{bytes >> 20}m" : $"{bytes}");

        /// <summary>Sets <c>environment</c> from entries of the form <c>NAME=VALUE</c>. One without a value sets nothing.</summary>
        public JsonObject SetEnvironment(IEnumerable<string> entries) =>
            section.SetTextMap(
                "environment",
                entries
                    .Select(entry => entry.Split('=', 2))
                    .Where(parts => parts.Length == 2)
                    .GroupBy(parts => parts[0])
                    .Select(same => KeyValuePair.Create(same.Key, same.Last()[1]))
            );

        /// <summary>Sets <c>labels</c>, without those that Docker's tools manage.</summary>
        public JsonObject SetLabels(IEnumerable<KeyValuePair<string, string>> labels) =>
            section.SetTextMap(
                "labels",
                labels.Where(label =>
                    !((string[])["com.docker.stack.", "com.docker.compose.", "dev.gantry."]).Any(prefix =>
                        label.Key.StartsWith(prefix, StringComparison.Ordinal)
                    )
                )
            );

        /// <param name="check">The engine's <c>HealthConfig</c>, or null.</param>
        public JsonObject SetHealthCheck(JsonNode? check) =>
            section.SetMap(
                "healthcheck",
                check.GetTexts("Test") is ["NONE", ..]
                    ? new JsonObject { ["disable"] = true }
                    : new JsonObject()
                        .SetTexts("test", check.GetTexts("Test"))
                        .SetDuration("interval", check.GetNumber("Interval"))
                        .SetDuration("timeout", check.GetNumber("Timeout"))
                        .SetNumber("retries", check.GetNumber("Retries"))
                        .SetDuration("start_period", check.GetNumber("StartPeriod"))
                        .SetDuration("start_interval", check.GetNumber("StartInterval"))
            );

        public JsonObject SetUlimits(IEnumerable<JsonNode> limits) =>
            section.SetMap(
                "ulimits",
                new JsonObject(
                    limits.Select(limit =>
                        ComposeDocumentBuilder.CreateMember(
                            limit.GetText("Name"),
                            new JsonObject { ["soft"] = limit.GetNumber("Soft"), ["hard"] = limit.GetNumber("Hard") }
                        )
                    )
                )
            );

        public JsonObject SetCapabilities(string key, IEnumerable<string> names) =>
            section.SetTexts(
                key,
                names.Select(name => name.StartsWith("CAP_", StringComparison.Ordinal) ? name[4..] : name)
            );
    }
}
