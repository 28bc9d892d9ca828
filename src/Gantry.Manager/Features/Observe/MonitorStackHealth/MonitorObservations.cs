using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gantry.Manager.Features.Observe.MonitorStackHealth;

/// <summary>What the Prometheus of the monitor stack knows about its targets.</summary>
/// <param name="Values">By the name of a check in <see cref="Query"/>, and by job.</param>
/// <param name="Failure">Why Prometheus could not be asked; null if it answered.</param>
internal sealed record MonitorObservations(
    IReadOnlyDictionary<(string Check, string Job), double> Values,
    string? Failure
)
{
    /// <summary>All checks in one query. <c>targets</c> and <c>up</c> count targets; <c>work</c> is what a part has done.</summary>
    public const string Query = """
        label_replace(count by (job) (up), "check", "targets", "", "")
        or label_replace(sum by (job) (up), "check", "up", "", "")
        or label_replace(
          sum by (job) (prometheus_notifications_alertmanagers_discovered)
          or count by (job) (container_last_seen{service!=""})
          or sum by (job) (increase(loki_distributor_lines_received_total[15m]))
          or sum by (job) (increase(loki_write_sent_entries_total[15m])),
          "check", "work", "", "")
        """;

    public static MonitorObservations FromFailure(string reason) =>
        new(new Dictionary<(string, string), double>(), reason);

    /// <summary>Parses the output of <c>promtool query instant -o json</c>.</summary>
    /// <exception cref="JsonException">It is not a list of samples.</exception>
    public static MonitorObservations Parse(ReadOnlySpan<byte> json)
    {
        var values = new Dictionary<(string, string), double>();
        foreach (
            var sample in JsonNode.Parse(json) as JsonArray ?? throw new JsonException("The result is not a list.")
        )
        {
            if (
                sample is JsonObject fields
                && fields["metric"] is JsonObject labels
                && fields["value"] is JsonArray and [_, var text]
                && double.TryParse($"{text}", CultureInfo.InvariantCulture, out var value)
            )
                values[($"{labels["check"]}", $"{labels["job"]}")] = value;
        }

        return new(values, Failure: null);
    }

    public long Get(string check, string job) => (long)Math.Ceiling(Values.GetValueOrDefault((check, job)));
}
