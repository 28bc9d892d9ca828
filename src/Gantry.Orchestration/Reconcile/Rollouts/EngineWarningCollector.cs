using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Rollouts;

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
            .. services.Select(service => FindImageWarning(state, service)).OfType<string>(),
        ];

    // The first replicas start before the tag is pinned, each with the image that its node has under that name.
    internal static string? FindImageWarning(Snapshot state, Service service)
    {
        if (state.FindRevision(service.Id, service.Revision) is not { IsLocalImage: true, ImageContent: { } pinned })
            return null;
        var others = state
            .GetTasks(service.Id)
            .Where(task => task.IsLive && task.Revision == service.Revision)
            .Where(task =>
                task.Observed.ImageContent is { } content && ImageReferenceParser.IsId(content) && content != pinned
            )
            .Select(task => state.GetNodeName(task.NodeId!.Value))
            .Distinct()
            .ToList();
        return others is []
            ? null
            : $"Service '{service.Name}': the image {service.Container.Image} on {FormatNodeNames(others)} differs from the one that new tasks get. To run the same image everywhere, push it to the cluster's registry.";
    }

    private static string FormatNodeNames(IEnumerable<string> nodes)
    {
        var sorted = nodes.Order(StringComparer.Ordinal).ToList();
        return string.Join(", ", sorted.Take(MaxNamesShown)) + (sorted.Count > MaxNamesShown ? ", …" : "");
    }
}
