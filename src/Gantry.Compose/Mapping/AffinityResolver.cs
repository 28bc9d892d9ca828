using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Maps the placement rules of a service that refer to other services, and checks them against each other.</summary>
/// <param name="all">Every service of the file.</param>
/// <param name="active">The services whose profiles are active.</param>
internal sealed class AffinityResolver(
    ServiceDeclaration draft, IReadOnlyDictionary<string, ServiceDeclaration> all, IReadOnlyDictionary<string, ServiceDeclaration> active)
{
    private const int MostNamed = 8;

    private readonly ComposeProblemCollector _log = draft.Scope.Log;

    /// <summary>Builds the placement with the affinities to active services. Affinities to inactive ones have no effect.</summary>
    public Placement Placement()
    {
        if (draft.Affinities.Count == 0 && draft.Preferences is null)
            return draft.Placement;
        CheckMode();
        foreach (var twice in draft.Affinities.GroupBy(a => a.Affinity.Service).SelectMany(g => g.Skip(1)))
            _log.Error(twice.At, "duplicate_affinity", $"{twice.Path} contains {ComposeProblemCollector.Quote(twice.Affinity.Service)} more than once.", "Keep one of them.");
        var known = draft.Affinities.Where(IsKnown).ToList();
        return draft.Placement with
        {
            Affinities = [.. known.Where(a => !a.IsApart).Select(a => a.Affinity)],
            AntiAffinities = [.. known.Where(a => a.IsApart).Select(a => a.Affinity)],
        };
    }

    public static void CheckForCycles(IEnumerable<ServiceDeclaration> services, ComposeProblemCollector log)
    {
        var byName = services.ToDictionary(s => s.Name);
        var done = new HashSet<string>(StringComparer.Ordinal);
        foreach (var service in byName.Values.Where(s => s.Affinities.Count > 0).OrderBy(s => s.Name, StringComparer.Ordinal))
        {
            if (DependsOnResolver.FindCycle(service, byName, done, Followed) is not { } cycle)
                continue;
            log.Error(
                byName[cycle[0]].Affinities.First(a => a.Affinity.Service == cycle[1]).At,
                "affinity_cycle",
                $"Circular affinity: none of these services can be scheduled, because each one needs a node that already runs the next one: {string.Join(" -> ", cycle)}.",
                "Give one of these affinities a weight to make it optional.");
            return;
        }
    }

    private static IEnumerable<string> Followed(ServiceDeclaration service) =>
        service.Affinities.Where(a => a is { IsApart: false, MustHold: true } && a.Affinity.Service != service.Name).Select(a => a.Affinity.Service);

    private void CheckMode()
    {
        if (!draft.Mode.IsGlobal)
            return;
        var written = draft.Affinities.Select(a => (a.Path, a.At));
        if (draft.Preferences is { } preferences)
            written = written.Prepend((preferences.Path, preferences.Position));
        foreach (var (path, at) in written)
            _log.Error(at, "conflict", $"{path} is not supported for global services: {draft.Value.Path} runs on every node that matches its constraints.", "Remove it, or use deploy.placement.constraints instead.");
    }

    private bool IsKnown(AffinityDeclaration affinity)
    {
        var name = affinity.Affinity.Service;
        if (!all.TryGetValue(name, out var other))
        {
            Undefined(affinity);
            return false;
        }

        if (name == draft.Name)
            _log.Error(affinity.At, "bad_affinity", $"{affinity.Path} refers to its own service.", "To run one task per node, use deploy.placement.max_replicas_per_node: 1; to fill one node after another, use x-gantry.strategy: binpack.");
        else if (affinity is { IsApart: true, MustHold: true } && other.Mode.IsGlobal)
            _log.Error(affinity.At, "conflict", $"{affinity.Path}: {ComposeProblemCollector.Quote(name)} is a global service and runs on every node, so this anti-affinity can never be met.", "Remove the anti-affinity, or give it a weight to make it optional.");
        else if (affinity is { IsApart: false, MustHold: true } && !active.ContainsKey(name))
            _log.Error(affinity.At, "inactive_dependency", $"{affinity.Path} refers to {ComposeProblemCollector.Quote(name)}, which is not enabled: it belongs to profile {string.Join(", ", other.Profiles)}.", "Enable the profile, or give the affinity a weight.");
        return active.ContainsKey(name);
    }

    private void Undefined(AffinityDeclaration affinity)
    {
        var names = all.Keys.Order(StringComparer.Ordinal).ToList();
        var near = SpellingAdvisor.Nearest(affinity.Affinity.Service, names);
        _log.Error(
            affinity.At,
            "undefined_dependency",
            $"{affinity.Path} refers to {ComposeProblemCollector.Quote(affinity.Affinity.Service)}, which is not a service of this stack.",
            near is null ? $"Services: {string.Join(", ", names.Take(MostNamed))}." : $"Did you mean `{near}`?");
    }
}

/// <summary>Parses <c>x-gantry.affinity</c> and <c>x-gantry.anti_affinity</c>: a service's name alone, or with a weight.</summary>
internal static class AffinityMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<ServiceAffinity>> Near = EntryTable("services.*.x-gantry.affinity[]");

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<ServiceAffinity>> Apart = EntryTable("services.*.x-gantry.anti_affinity[]");

    public static void Read(ServiceDeclaration service, YamlValue value, bool isApart)
    {
        foreach (var item in value.Items())
        {
            var affinity = item.Node is YamlNode.Scalar ? new ServiceAffinity(item.Word() ?? "") : ReadEntry(item, isApart ? Apart : Near);
            if (affinity.Service.Length > 0)
                service.Affinities.Add(new AffinityDeclaration(affinity, isApart, item.Path, item.Position));
        }
    }

    private static ComposeKeyTable<ImmutableRecordBuilder<ServiceAffinity>> EntryTable(string place) => new(
        place,
        new Dictionary<string, Action<ImmutableRecordBuilder<ServiceAffinity>, YamlValue>>
        {
            ["service"] = static (d, v) => d.Value = d.Value with { Service = v.Word() ?? "" },
            ["weight"] = static (d, v) => d.Value = d.Value with { Weight = NodePreferenceMapper.Weight(v, least: 1) },
        });

    private static ServiceAffinity ReadEntry(YamlValue item, ComposeKeyTable<ImmutableRecordBuilder<ServiceAffinity>> table)
    {
        var draft = new ImmutableRecordBuilder<ServiceAffinity>(new ServiceAffinity(""));
        table.Read(item, draft);
        if (item.Node is YamlNode.Mapping map && map["service"] is null or { IsNull: true })
            item.Error("bad_affinity", $"{item.Path} has no service.", "Add `service:` with the name of another service in this file.");
        return draft.Value;
    }
}

/// <summary>One entry of <c>affinity</c> or <c>anti_affinity</c>.</summary>
/// <param name="Path">For messages: <c>services.web.x-gantry.affinity[0]</c>.</param>
internal sealed record AffinityDeclaration(ServiceAffinity Affinity, bool IsApart, string Path, SourcePosition At)
{
    public bool MustHold => Affinity.Weight is null;
}

/// <summary>Parses <c>x-gantry.prefer</c>: constraints that nodes should meet, with weights.</summary>
internal static class NodePreferenceMapper
{
    private const int Most = 100;

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<NodePreference>> Table = new(
        "services.*.x-gantry.prefer[]",
        new Dictionary<string, Action<ImmutableRecordBuilder<NodePreference>, YamlValue>>
        {
            ["constraint"] = static (d, v) => d.Value = d.Value with { Constraint = v.Word() ?? "" },
            ["weight"] = static (d, v) => d.Value = d.Value with { Weight = Weight(v, least: -Most) ?? d.Value.Weight },
        });

    public static void Read(ServiceDeclaration service, YamlValue value)
    {
        var preferences = new List<NodePreference>();
        foreach (var item in value.Items())
        {
            var draft = new ImmutableRecordBuilder<NodePreference>(new NodePreference("", Most));
            Table.Read(item, draft);
            if (item.Node is YamlNode.Mapping map && map["constraint"] is null or { IsNull: true })
                item.Error("bad_preference", $"{item.Path} has no constraint.", "For example `constraint: node.labels.disk == ssd`.");
            preferences.Add(draft.Value);
        }

        service.Preferences = value;
        service.Placement = service.Placement with { Preferences = preferences };
    }

    /// <returns>Null, with a problem, if it is not a valid weight.</returns>
    public static int? Weight(YamlValue value, int least)
    {
        if (value.Int(least) is not { } weight)
            return null;
        if (weight is not 0 and <= Most)
            return weight;
        value.Error("bad_number", $"{value.Path} must be from {least} to {Most}{(least < 0 ? ", and not 0" : "")}, but it is {weight}.");
        return null;
    }
}
