using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Orchestration.Planning;
using Gantry.Store;

namespace Gantry.Manager.Changes;

/// <summary>Builds the lines of <see cref="ClusterEvent.Difference"/>. Pure.</summary>
internal static class EventDifference
{
    private const int MaxLines = 30;
    private const int MaxLineLength = 300;

    /// <summary>Records the event of a deployment, with what it changes.</summary>
    public static void RecordDeployment(this ChangeContext context, Deployment deployment, string type, string message)
    {
        var lines = Compare(context.Tx, deployment).Select(RemoveValues);
        context.Tx.AddEvent(
            context.Actor.CreateEvent(context.Now, type, message) with
            {
                Stack = deployment.Stack,
                Service = deployment.Service,
                DeploymentId = deployment.Id,
                Difference = Limit(lines),
            }
        );
    }

    /// <summary>Returns a line <c>name: old → new</c> for each setting that differs; null if none does.</summary>
    public static List<string>? FromSettings(params IEnumerable<(string Name, string? Old, string? New)> settings) =>
        Limit(
            from setting in settings
            let old = OrNone(setting.Old)
            let next = OrNone(setting.New)
            where old != next
            select $"{setting.Name}: {old} → {next}"
        );

    /// <summary>Pairs the old and the new value of each label, for <see cref="FromSettings"/>.</summary>
    public static IEnumerable<(string, string?, string?)> PairLabels(
        IReadOnlyDictionary<string, string> old,
        IReadOnlyDictionary<string, string> next
    ) =>
        old
            .Keys.Union(next.Keys)
            .Order(StringComparer.Ordinal)
            .Select(name => ($"label {name}", FormatLabel(old, name), FormatLabel(next, name)));

    /// <returns>Null if there are no lines.</returns>
    public static List<string>? Limit(IEnumerable<string> lines)
    {
        var all = lines.ToList();
        var kept = all.Take(MaxLines).Select(Shorten).ToList();
        if (all.Count > MaxLines)
            kept.Add($"and {all.Count - MaxLines} more");
        return kept is [] ? null : kept;
    }

    private static IEnumerable<string> Compare(Transaction tx, Deployment deployment)
    {
        if (deployment.Service is { } name)
            return
                tx.Base.FindService(deployment.Stack, name) is { } old
                && tx.State.FindService(deployment.Stack, name) is { } next
                ? SpecDiffBuilder.Diff(old, next).Select(line => $"service {name}: {line}")
                : [];

        if (tx.State.FindStackRevision(deployment.Stack, deployment.ToRevision) is not { } to)
            return [];

        return tx.Base.FindStackRevision(deployment.Stack, deployment.FromRevision) is { } from
            ? StackRevisionDiffBuilder.Diff(from, to).Changes
            : to.Services.Select(service => $"service {service.Name}: added");
    }

    // An event outlives its revision, without which the values of variables cannot be masked. It also goes to syslog.
    private static string RemoveValues(string line)
    {
        if (line.Split(": ", 3) is not [var subject, var path, _])
            return line;

        var hasPublicValues =
            path is "image" or "replicas" or "ports" or "environment"
            || path.StartsWith("image ", StringComparison.Ordinal);
        return hasPublicValues ? line : $"{subject}: {path} changed";
    }

    private static string Shorten(string line) =>
        line.Length > MaxLineLength ? $"{string.Concat(line.EnumerateRunes().Take(MaxLineLength))}…" : line;

    private static string OrNone(string? value) => string.IsNullOrEmpty(value) ? "none" : value;

    private static string? FormatLabel(IReadOnlyDictionary<string, string> labels, string name) =>
        labels.GetValueOrDefault(name) is "" ? "\"\"" : labels.GetValueOrDefault(name);
}
