using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary><c>secrets</c> and <c>configs</c> of a service in long form.</summary>
internal static class SecretMountMapper
{
    public static readonly ComposeKeyTable<SecretReferenceDeclaration> SecretsTable = CreateTable("services.*.secrets[]");

    public static readonly ComposeKeyTable<SecretReferenceDeclaration> ConfigsTable = CreateTable("services.*.configs[]");

    public static void ReadSecrets(ServiceDeclaration service, YamlValue value) =>
        service.Container = service.Container with { Secrets = Read(value, SecretsTable, "secret", SecretOrConfigMount.SecretFolder, service.Scope.DeclaredSecrets, static s => s.Name) };

    public static void ReadConfigs(ServiceDeclaration service, YamlValue value) =>
        service.Container = service.Container with { Configs = Read(value, ConfigsTable, "config", "/", service.Scope.DeclaredConfigs, static c => c.Name) };

    private static ComposeKeyTable<SecretReferenceDeclaration> CreateTable(string place) => new(
        place,
        new Dictionary<string, Action<SecretReferenceDeclaration, YamlValue>>
        {
            ["gid"] = static (d, v) => d.Gid = v.ReadScalar(),
            ["mode"] = static (d, v) => d.Mode = MountMapper.ReadMode(v),
            ["source"] = static (d, v) => d.Source = v.ReadNonEmptyString(),
            ["target"] = static (d, v) => d.Target = v.ReadNonEmptyString(),
            ["uid"] = static (d, v) => d.Uid = v.ReadScalar(),
        });

    private static List<SecretOrConfigMount> Read<T>(
        YamlValue value, ComposeKeyTable<SecretReferenceDeclaration> table, string what, string folder, IReadOnlyDictionary<string, T> declared, Func<T, string> nameOf)
    {
        var grants = new List<SecretOrConfigMount>();
        foreach (var item in value.ReadItems())
        {
            var draft = new SecretReferenceDeclaration();
            table.Read(item, draft);
            if (draft.Source is not { } source)
            {
                if (item.Node is YamlNode.Mapping map && map["source"] is null or { IsNull: true })
                    item.ReportError($"bad_{what}", $"{item.Path} has no {what}.", "Add `source:`.");
                continue;
            }

            if (!declared.TryGetValue(source, out var spec))
            {
                ReportUndefined(item, what, source, declared.Keys);
                continue;
            }

            var target = draft.Target ?? source;
            grants.Add(new SecretOrConfigMount(nameOf(spec), PathNormalizer.Clean(target.StartsWith('/') ? target : folder + target)) { Uid = draft.Uid, Gid = draft.Gid, Mode = draft.Mode });
        }

        foreach (var twice in grants.GroupBy(g => g.Target).Where(g => g.Count() > 1))
            value.ReportError("duplicate_target", $"{value.Path} mounts two files at {ComposeProblemCollector.Quote(twice.Key)}.", "Use a different `target` for one of the two files.");
        return grants;
    }

    public static void ReportUndefined(YamlValue item, string what, string source, IEnumerable<string> declared)
    {
        var near = SpellingAdvisor.FindNearest(source, declared);
        item.ReportError(
            $"undefined_{what}",
            $"{item.Path} refers to the {what} {ComposeProblemCollector.Quote(source)}, which is not declared.",
            near is null ? $"Declare it at the top level, under `{what}s:`." : $"Did you mean `{near}`?");
    }
}
