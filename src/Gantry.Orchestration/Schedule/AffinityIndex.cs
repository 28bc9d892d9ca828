using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Orchestration.Schedule;

/// <summary>
/// Finds the services of a stack that affect each other's placement. Services without affinities cost one look-up per
/// stack.
/// </summary>
internal sealed class AffinityIndex(Snapshot state, DateTimeOffset now)
{
    private static readonly ILookup<string, Service> NoServices = Array
        .Empty<Service>()
        .ToLookup(service => service.Name);

    private string? _stack;
    private ILookup<string, Service> _antiAffinities = NoServices;

    /// <summary>
    /// Finds the services that affect where this service's tasks may run, with the location of their tasks.
    /// </summary>
    public IReadOnlyList<ResolvedServiceAffinity> ResolveAffinities(Service service)
    {
        var placement = service.Spec.Placement;
        var antiAffinities = GetAntiAffinities(service.Stack);
        if (!HasAffinities(service) && antiAffinities.Count == 0)
            return [];
        var own = placement
            .Affinities.Select(a => ToNeighbour(service, a, AffinityKind.MustBe, a.Weight ?? 0))
            .Concat(
                placement.AntiAffinities.Select(a => ToNeighbour(service, a, AffinityKind.MustNotBe, -a.Weight ?? 0))
            );
        var mirrored = antiAffinities[service.Name]
            .Where(other => other.Id != service.Id)
            .Select(other => new ResolvedServiceAffinity(
                other.FullName,
                AffinityKind.MustNotBeForIt,
                CountTasksByNode(other)
            ));
        return [.. own, .. mirrored];
    }

    /// <summary>The service, preceded by the services that its placement depends on, recursively.</summary>
    public IReadOnlyList<Service> GetPlacementOrder(Service service)
    {
        // Depth first with an explicit stack; if services prefer each other mutually, the requested one comes last.
        var seen = new HashSet<ServiceId>();
        var ordered = new List<Service>();
        var open = new Stack<(Service Service, bool IsDone)>([(service, false)]);
        while (open.TryPop(out var step))
        {
            if (step.IsDone)
            {
                ordered.Add(step.Service);
                continue;
            }

            if (!seen.Add(step.Service.Id))
                continue;
            open.Push((step.Service, true));
            var placement = step.Service.Spec.Placement;
            foreach (var leader in placement.Affinities.Concat(placement.AntiAffinities).Reverse())
            {
                if (state.FindService(step.Service.Stack, leader.Service) is { } other)
                    open.Push((other, false));
            }
        }

        return ordered;
    }

    public static bool HasAffinities(Service service) =>
        service.Spec.Placement is not { Affinities.Count: 0, AntiAffinities.Count: 0 };

    private ResolvedServiceAffinity ToNeighbour(
        Service service,
        ServiceAffinity affinity,
        AffinityKind rule,
        int weight
    )
    {
        var other = state.FindService(service.Stack, affinity.Service);
        var name = other?.FullName ?? $"{service.Stack}_{affinity.Service}";
        return new ResolvedServiceAffinity(
            name,
            affinity.Weight is null ? rule : AffinityKind.Weighs,
            other is null ? [] : CountTasksByNode(other)
        )
        {
            Weight = weight,
        };
    }

    private IReadOnlyList<TaskCountOnNode> CountTasksByNode(Service other) =>
        TaskCountOnNode.ListForService(other, [.. state.GetTasks(other.Id)], now);

    /// <summary>
    /// Services with a strict anti-affinity, by the name of the service that they exclude. Callers go stack by stack,
    /// so only the last stack is cached.
    /// </summary>
    private ILookup<string, Service> GetAntiAffinities(string stack)
    {
        if (_stack == stack)
            return _antiAffinities;
        List<(string Service, Service By)>? pairs = null;
        foreach (var service in state.GetServices(stack))
        {
            foreach (var other in service.IsRemoved ? [] : service.Spec.Placement.AntiAffinities)
            {
                if (other.Weight is null)
                    (pairs ??= []).Add((other.Service, service));
            }
        }

        _stack = stack;
        _antiAffinities = pairs is null ? NoServices : pairs.ToLookup(pair => pair.Service, pair => pair.By);
        return _antiAffinities;
    }
}

/// <summary>Another service whose tasks make a node better or worse for the service that is being placed.</summary>
/// <param name="Service">The service's full name, for example <c>shop_db</c>.</param>
/// <param name="Present">The nodes that run its tasks, as of before this cycle.</param>
internal sealed record ResolvedServiceAffinity(
    string Service,
    AffinityKind Rule,
    IReadOnlyList<TaskCountOnNode> Present
)
{
    /// <summary>Added to the score of a node that runs such a task; only for rules that are not strict.</summary>
    public int Weight { get; init; }
}

/// <summary>How a task of one service on a node affects the placement of another service's task there.</summary>
internal enum AffinityKind
{
    /// <summary>A preference, according to its weight.</summary>
    Weighs,

    /// <summary>The node must run such a task.</summary>
    MustBe,

    /// <summary>The node must not run such a task.</summary>
    MustNotBe,

    /// <summary>Like <see cref="MustNotBe"/>, but required by the other service's file.</summary>
    MustNotBeForIt,
}
