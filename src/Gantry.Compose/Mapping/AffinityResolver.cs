using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Maps the placement rules of a service that refer to other services, and checks them against each other.
/// </summary>
/// <param name="all">Every service of the file.</param>
/// <param name="active">The services whose profiles are active.</param>
internal sealed class AffinityResolver(
    ServiceDeclaration declaration,
    IReadOnlyDictionary<string, ServiceDeclaration> all,
    IReadOnlyDictionary<string, ServiceDeclaration> active
)
{
    private const int MaxNamesShown = 8;

    private readonly ComposeProblemCollector _problems = declaration.Scope.Log;

    /// <summary>
    /// Builds the placement with the affinities to active services. Affinities to inactive ones have no effect.
    /// </summary>
    public Placement BuildPlacement()
    {
        if (declaration.Affinities.Count == 0 && declaration.Preferences is null)
            return declaration.Placement;
        CheckMode();
        foreach (var duplicate in declaration.Affinities.GroupBy(a => a.Affinity.Service).SelectMany(g => g.Skip(1)))
            _problems.AddError(
                duplicate.At,
                "duplicate_affinity",
                $"{duplicate.Path} contains {ComposeProblemCollector.Quote(duplicate.Affinity.Service)} more than once.",
                "Keep one of them."
            );
        var known = declaration.Affinities.Where(IsKnown).ToList();
        return declaration.Placement with
        {
            Affinities = [.. known.Where(a => !a.IsApart).Select(a => a.Affinity)],
            AntiAffinities = [.. known.Where(a => a.IsApart).Select(a => a.Affinity)],
        };
    }

    public static void CheckForCycles(IEnumerable<ServiceDeclaration> services, ComposeProblemCollector problems)
    {
        var byName = services.ToDictionary(s => s.Name);
        var done = new HashSet<string>(StringComparer.Ordinal);
        foreach (
            var service in byName.Values.Where(s => s.Affinities.Count > 0).OrderBy(s => s.Name, StringComparer.Ordinal)
        )
        {
            if (DependsOnResolver.FindCycle(service, byName, done, GetRequiredPeers) is not { } cycle)
                continue;
            problems.AddError(
                byName[cycle[0]].Affinities.First(a => a.Affinity.Service == cycle[1]).At,
                "affinity_cycle",
                $"Circular affinity: none of these services can be scheduled, because each one needs a node that already runs the next one: {string.Join(" -> ", cycle)}.",
                "Give one of these affinities a weight to make it optional."
            );
            return;
        }
    }

    private static IEnumerable<string> GetRequiredPeers(ServiceDeclaration service) =>
        service
            .Affinities.Where(a => a is { IsApart: false, MustHold: true } && a.Affinity.Service != service.Name)
            .Select(a => a.Affinity.Service);

    private void CheckMode()
    {
        if (!declaration.Mode.IsGlobal)
            return;
        var written = declaration.Affinities.Select(a => (a.Path, a.At));
        if (declaration.Preferences is { } preferences)
            written = written.Prepend((preferences.Path, preferences.Position));
        foreach (var (path, position) in written)
            _problems.AddError(
                position,
                "conflict",
                $"{path} is not supported for global services: {declaration.Value.Path} runs on every node that matches its constraints.",
                "Remove it, or use deploy.placement.constraints instead."
            );
    }

    private bool IsKnown(AffinityDeclaration affinity)
    {
        var name = affinity.Affinity.Service;
        if (!all.TryGetValue(name, out var other))
        {
            ReportUndefined(affinity);
            return false;
        }

        if (name == declaration.Name)
            _problems.AddError(
                affinity.At,
                "bad_affinity",
                $"{affinity.Path} refers to its own service.",
                "To run one task per node, use deploy.placement.max_replicas_per_node: 1; to fill one node after another, use x-gantry.strategy: binpack."
            );
        else if (affinity is { IsApart: true, MustHold: true } && other.Mode.IsGlobal)
            _problems.AddError(
                affinity.At,
                "conflict",
                $"{affinity.Path}: {ComposeProblemCollector.Quote(name)} is a global service and runs on every node, so this anti-affinity can never be met.",
                "Remove the anti-affinity, or give it a weight to make it optional."
            );
        else if (affinity is { IsApart: false, MustHold: true } && !active.ContainsKey(name))
            _problems.AddError(
                affinity.At,
                "inactive_dependency",
                $"{affinity.Path} refers to {ComposeProblemCollector.Quote(name)}, which is not enabled: it belongs to profile {string.Join(", ", other.Profiles)}.",
                "Enable the profile, or give the affinity a weight."
            );
        return active.ContainsKey(name);
    }

    private void ReportUndefined(AffinityDeclaration affinity)
    {
        var names = all.Keys.Order(StringComparer.Ordinal).ToList();
        var suggestion = SpellingAdvisor.FindNearest(affinity.Affinity.Service, names);
        _problems.AddError(
            affinity.At,
            "undefined_dependency",
            $"{affinity.Path} refers to {ComposeProblemCollector.Quote(affinity.Affinity.Service)}, which is not a service of this stack.",
            suggestion is null
                ? $"Services: {string.Join(", ", names.Take(MaxNamesShown))}."
                : $"Did you mean `{suggestion}`?"
        );
    }
}

/// <summary>One entry of <c>affinity</c> or <c>anti_affinity</c>.</summary>
/// <param name="Path">The key path for messages, such as <c>services.web.x-gantry.affinity[0]</c>.</param>
internal sealed record AffinityDeclaration(ServiceAffinity Affinity, bool IsApart, string Path, SourcePosition At)
{
    public bool MustHold => Affinity.Weight is null;
}
