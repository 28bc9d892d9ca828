using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Configs;
using Gantry.Model.Secrets;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary><c>secrets</c> and <c>configs</c> of a service in long form.</summary>
internal static class SecretMountMapper
{
    public static readonly ComposeKeyTable<SecretReferenceDeclaration> Secrets = TableOf("services.*.secrets[]");

    public static readonly ComposeKeyTable<SecretReferenceDeclaration> Configs = TableOf("services.*.configs[]");

    public static void ReadSecrets(ServiceDeclaration service, YamlValue value) =>
        service.Container = service.Container with { Secrets = Read(value, Secrets, "secret", SecretOrConfigMount.SecretFolder, service.Scope.DeclaredSecrets, static s => s.Name) };

    public static void ReadConfigs(ServiceDeclaration service, YamlValue value) =>
        service.Container = service.Container with { Configs = Read(value, Configs, "config", "/", service.Scope.DeclaredConfigs, static c => c.Name) };

    private static ComposeKeyTable<SecretReferenceDeclaration> TableOf(string place) => new(
        place,
        new Dictionary<string, Action<SecretReferenceDeclaration, YamlValue>>
        {
            ["gid"] = static (d, v) => d.Gid = v.Anything(),
            ["mode"] = static (d, v) => d.Mode = MountMapper.ReadMode(v),
            ["source"] = static (d, v) => d.Source = v.Word(),
            ["target"] = static (d, v) => d.Target = v.Word(),
            ["uid"] = static (d, v) => d.Uid = v.Anything(),
        });

    private static List<SecretOrConfigMount> Read<T>(
        YamlValue value, ComposeKeyTable<SecretReferenceDeclaration> table, string what, string folder, IReadOnlyDictionary<string, T> declared, Func<T, string> nameOf)
    {
        var grants = new List<SecretOrConfigMount>();
        foreach (var item in value.Items())
        {
            var draft = new SecretReferenceDeclaration();
            table.Read(item, draft);
            if (draft.Source is not { } source)
            {
                if (item.Node is YamlNode.Mapping map && map["source"] is null or { IsNull: true })
                    item.Error($"bad_{what}", $"{item.Path} has no {what}.", "Add `source:`.");
                continue;
            }

            if (!declared.TryGetValue(source, out var spec))
            {
                Undefined(item, what, source, declared.Keys);
                continue;
            }

            var target = draft.Target ?? source;
            grants.Add(new SecretOrConfigMount(nameOf(spec), PathNormalizer.Clean(target.StartsWith('/') ? target : folder + target)) { Uid = draft.Uid, Gid = draft.Gid, Mode = draft.Mode });
        }

        foreach (var twice in grants.GroupBy(g => g.Target).Where(g => g.Count() > 1))
            value.Error("duplicate_target", $"{value.Path} mounts two files at {ComposeProblemCollector.Quote(twice.Key)}.", "Use a different `target` for one of the two files.");
        return grants;
    }

    public static void Undefined(YamlValue item, string what, string source, IEnumerable<string> declared)
    {
        var near = SpellingAdvisor.Nearest(source, declared);
        item.Error(
            $"undefined_{what}",
            $"{item.Path} refers to the {what} {ComposeProblemCollector.Quote(source)}, which is not declared.",
            near is null ? $"Declare it at the top level, under `{what}s:`." : $"Did you mean `{near}`?");
    }
}

/// <summary>A secret or config of a service while its keys are being read.</summary>
internal sealed class SecretReferenceDeclaration
{
    public string? Source { get; set; }

    public string? Target { get; set; }

    public string? Uid { get; set; }

    public string? Gid { get; set; }

    public int? Mode { get; set; }
}

/// <summary>The keys of a top-level secret.</summary>
internal static class SecretSpecMapper
{
    private static readonly string[] Sources = ["file", "environment", "driver"];

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<SecretSpec>> Table = new(
        "secrets.*",
        new Dictionary<string, Action<ImmutableRecordBuilder<SecretSpec>, YamlValue>>
        {
            ["driver"] = static (d, v) => d.Value = d.Value with { Driver = v.Word() },
            ["driver_opts"] = static (d, v) => d.Value = d.Value with { DriverOptions = v.Texts() },
            ["environment"] = static (d, v) => d.Value = d.Value with { Environment = v.Word() },
            ["external"] = static (d, v) => d.Value = d.Value with { External = v.Bool() ?? false },
            ["file"] = static (d, v) => d.Value = d.Value with { File = v.Word() },
            ["labels"] = static (d, v) => d.Value = d.Value with { Labels = LabelMapper.Read(v) },
            ["name"] = static (d, v) => d.Value = d.Value with { Name = ExternalResourceMapper.ReadName(v) ?? d.Value.Name },
            ["template_driver"] = static (d, v) => d.Value = d.Value with { TemplateDriver = v.WordIfAny() },
        });

    public static SecretSpec Read(YamlValue value)
    {
        var draft = new ImmutableRecordBuilder<SecretSpec>(new SecretSpec(""));
        Table.Read(value, draft);
        if (!draft.Value.External)
            SecretSourceParser.Check(value, Sources);
        else if (draft.Value.Driver is not null)
            value.Error("external_conflict", $"{value.Path} is external, so 'driver' would have no effect.", "Remove 'driver', or remove 'external'.");
        if (draft.Value is { Driver: null, DriverOptions.Count: > 0 })
            value.Error("conflict", $"{value.Path} has driver_opts, but no driver.", "Add `driver`, or remove `driver_opts`.");
        return draft.Value;
    }
}

/// <summary>The keys of a top-level config.</summary>
internal static class ConfigSpecMapper
{
    private static readonly string[] Sources = ["file", "environment", "content"];

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<ConfigSpec>> Table = new(
        "configs.*",
        new Dictionary<string, Action<ImmutableRecordBuilder<ConfigSpec>, YamlValue>>
        {
            ["content"] = static (d, v) => d.Value = d.Value with { Content = v.Anything() },
            ["environment"] = static (d, v) => d.Value = d.Value with { Environment = v.Word() },
            ["external"] = static (d, v) => d.Value = d.Value with { External = v.Bool() ?? false },
            ["file"] = static (d, v) => d.Value = d.Value with { File = v.Word() },
            ["labels"] = static (d, v) => d.Value = d.Value with { Labels = LabelMapper.Read(v) },
            ["name"] = static (d, v) => d.Value = d.Value with { Name = ExternalResourceMapper.ReadName(v) ?? d.Value.Name },
            ["template_driver"] = static (d, v) => d.Value = d.Value with { TemplateDriver = v.WordIfAny() },
        });

    public static ConfigSpec Read(YamlValue value)
    {
        var draft = new ImmutableRecordBuilder<ConfigSpec>(new ConfigSpec(""));
        Table.Read(value, draft);
        if (!draft.Value.External)
            SecretSourceParser.Check(value, Sources);
        return draft.Value;
    }
}

/// <summary>Parses the source of a secret's or config's value.</summary>
internal static class SecretSourceParser
{
    /// <summary>Checks that there is exactly one source.</summary>
    public static void Check(YamlValue thing, IReadOnlyList<string> sources)
    {
        // A value that is neither a mapping nor null was already reported.
        if (thing.Node is not YamlNode.Mapping && !thing.Node.IsNull)
            return;
        var given = sources.Where(s => (thing.Node as YamlNode.Mapping)?[s] is { IsNull: false }).ToList();
        if (given.Count == 0)
            thing.Error("no_source", $"{thing.Path} has no source for its value.", $"Add one of {string.Join(", ", sources)}, or `external: true`.");
        else if (given.Count > 1)
            thing.Error("conflict", $"{thing.Path} has {string.Join(" and ", given)}, but can only have one source.", "Keep one of them.");
    }
}

/// <summary>
/// Checks Swarm's templates in values, which the task's node replaces. Unsupported ones are rejected here, because they
/// would otherwise end up as plain text.
/// </summary>
internal static class SwarmTemplateValidator
{
    // docker stack deploy adds this label to every service, and compose files rely on it.
    private const string StackLabel = "com.docker.stack.namespace";

    public static void Check(string text, YamlValue value) => Check(text, value, value.Path);

    /// <param name="what">Name of the object with the text, if it has no position of its own in the file.</param>
    public static void Check(string text, YamlValue value, string what)
    {
        if (SwarmPlaceholderExpander.FirstUnknown(text) is { } unknown)
            value.Error("unknown_template", $"{what} contains the template {ComposeProblemCollector.Quote(unknown)}, which Gantry does not support.", $"Use {string.Join(' ', SwarmPlaceholderExpander.Fields)} or a label of the service.");
    }

    /// <summary>Rejects templates in names that must be the same for all tasks.</summary>
    /// <returns>True if it contains a template; the problem is then logged.</returns>
    public static bool Refuse(string text, YamlValue value)
    {
        var isTemplate = SwarmPlaceholderExpander.FirstUnknown(text) is not null || SwarmPlaceholderExpander.Fields.Any(f => SwarmPlaceholderExpander.Holds(text, f)) || SwarmPlaceholderExpander.LabelsIn(text).Count > 0;
        if (isTemplate)
            value.Error("unsupported_template", $"{value.Path} contains the template {value.Shown}, which is not supported there.", "For one volume for each replica, declare it under the top-level `volumes` with a name such as \"data-{{.Task.Slot}}\". That name can also contain {{.Service.Name}} and labels of the service.");
        return isTemplate;
    }

    /// <summary>The service's labels for templates.</summary>
    public static SortedDictionary<string, string> LabelsOf(ServiceDeclaration service) =>
        new(service.DeployLabels.ToDictionary(), StringComparer.Ordinal) { [StackLabel] = service.Scope.StackName };

    /// <summary>Replaces templates of the service's labels, which are known here. All others differ for every task.</summary>
    public static string FillLabels(string text, ServiceDeclaration service, string what)
    {
        if (SwarmPlaceholderExpander.LabelsIn(text) is not { Count: > 0 } names)
            return text;
        var labels = LabelsOf(service);
        foreach (var name in names.Where(n => !labels.ContainsKey(n)))
            service.Value.Error("unknown_template", $"{what} uses the label {ComposeProblemCollector.Quote(name)}, which the service does not have.", "Add it under `deploy.labels`.");
        return SwarmPlaceholderExpander.FillLabels(text, labels);
    }
}
