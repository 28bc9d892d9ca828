using Gantry.Manager.State;
using Gantry.Model.Deployments;
using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Reconcile.Rollouts;

/// <summary>
/// Collects engine warnings about the tasks of a deployment: each sentence once per service, however many tasks it has.
/// Pure.
/// </summary>
internal static class EngineWarningCollector
{
    private const int MaxNamesShown = 3;

    public static IReadOnlyList<string> Collect(Snapshot state, IEnumerable<Service> services, Deployment deployment) =>
        [
            .. from service in services
            from message in state
                .GetTasks(service.Id)
                .Where(t => t.Revision == service.Revision && t.CreatedAt >= deployment.CreatedAt)
                .SelectMany(t =>
                    t.Observed.EngineWarnings.Select(text =>
                        (Words: text, Node: t.NodeId is { } id ? state.Find(id)?.Name ?? $"{id}" : "")
                    )
                )
                .Distinct()
                .GroupBy(w => w.Words, w => w.Node)
                .OrderBy(g => g.Key, StringComparer.Ordinal)
            select $"Service '{service.Name}': warning from the engine of {FormatNodeNames(message)}: {message.Key}",
        ];

    private static string FormatNodeNames(IEnumerable<string> nodes)
    {
        var sorted = nodes.Order(StringComparer.Ordinal).ToList();
        return string.Join(", ", sorted.Take(MaxNamesShown)) + (sorted.Count > MaxNamesShown ? ", …" : "");
    }
}
