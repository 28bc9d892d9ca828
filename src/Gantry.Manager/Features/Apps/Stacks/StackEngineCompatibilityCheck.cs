using Gantry.Model.Nodes;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>
/// Finds features in a stack that no engine in the cluster is new enough for: an older engine would silently ignore
/// them. If some engines are new enough, the scheduler avoids the others. Pure.
/// </summary>
internal static class StackEngineCompatibilityCheck
{
    private const int MaxNamesShown = 3;

    // Without this setting, a container is merely reported as healthy later.
    private static readonly VersionNumber SinceStartInterval = VersionNumber.Create(1, 44);

    /// <returns>One sentence for each such feature that a service uses.</returns>
    public static IEnumerable<string> FindUnmetRequirements(Snapshot state, StackSpec stack)
    {
        var nodes = state.Nodes.OrderBy(n => n.Name, StringComparer.Ordinal).ToList();
        if (nodes.Count == 0 || nodes.Exists(n => VersionNumber.TryParse(n.Facts.EngineApiVersion) is null))
            return [];

        var newest = nodes.Select(n => VersionNumber.TryParse(n.Facts.EngineApiVersion)).Max();
        var spoken = FormatApiVersions(nodes);
        return from service in stack.Services
            from demand in EngineRequirement.FindAll(service.Container)
            where demand.Since.CompareTo(newest) > 0
            select $"Service '{service.Name}': {demand.Key} needs Docker API {demand.Since} (Docker Engine {demand.Engine}), but no node supports it "
                + $"({spoken}). Upgrade Docker on a node, or remove the setting.";
    }

    /// <returns>
    /// One sentence for each key that older engines in the cluster do not support: workers omit it there.
    /// </returns>
    public static IEnumerable<string> FindIgnoredKeys(Snapshot state, StackSpec stack)
    {
        var older = state
            .Nodes.Where(n => VersionNumber.TryParse(n.Facts.EngineApiVersion)?.CompareTo(SinceStartInterval) < 0)
            .OrderBy(n => n.Name, StringComparer.Ordinal)
            .ToList();
        return from service in stack.Services
            where older.Count > 0 && service.Container.HealthCheck?.StartInterval is not null
            select $"Service '{service.Name}': healthcheck.start_interval needs Docker API {SinceStartInterval} (Docker Engine 25.0) and is ignored on "
                + $"older nodes ({FormatApiVersions(older)}): there, starting containers are checked every healthcheck.interval.";
    }

    private static string FormatApiVersions(List<Node> nodes) =>
        string.Join(", ", nodes.Take(MaxNamesShown).Select(n => $"{n.Name} has {n.Facts.EngineApiVersion}"))
        + (nodes.Count > MaxNamesShown ? ", …" : "");
}
