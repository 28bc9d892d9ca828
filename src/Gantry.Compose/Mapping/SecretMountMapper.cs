using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>secrets</c> and <c>configs</c> of a service in long form.</summary>
internal static class SecretMountMapper
{
    public static readonly ComposeKeyTable<SecretReferenceDeclaration> SecretsTable = CreateTable(
        "services.*.secrets[]"
    );

    public static readonly ComposeKeyTable<SecretReferenceDeclaration> ConfigsTable = CreateTable(
        "services.*.configs[]"
    );

    public static void ReadSecrets(ServiceDeclaration service, YamlValue value) =>
        service.Container = service.Container with
        {
            Secrets = Read(
                value,
                SecretsTable,
                "secret",
                SecretOrConfigMount.SecretFolder,
                service.Scope.DeclaredSecrets,
                static s => s.Name
            ),
        };

    public static void ReadConfigs(ServiceDeclaration service, YamlValue value) =>
        service.Container = service.Container with
        {
            Configs = Read(value, ConfigsTable, "config", "/", service.Scope.DeclaredConfigs, static c => c.Name),
        };

    public static void ReadVariables(ServiceDeclaration service, YamlValue value)
    {
        foreach (var (entry, item) in value.ReadMembers())
        {
            if (entry.Key.Length == 0 || entry.Key.AsSpan().ContainsAny('=', '\0'))
                item.ReportError(
                    "bad_variable",
                    $"{item.Path} is not the name of a variable.",
                    "Use a name without `=`."
                );
            else if (item.ReadNonEmptyString() is not { } source)
                continue;
            else if (service.Scope.DeclaredSecrets.TryGetValue(source, out var secret))
                service.SecretVariables.Add(new SecretOrConfigMount(secret.Name, entry.Key) { IsVariable = true });
            else
                ReportUndefined(item, "secret", source, service.Scope.DeclaredSecrets.Keys);
        }
    }

    private static ComposeKeyTable<SecretReferenceDeclaration> CreateTable(string keyPath) =>
        new(
            keyPath,
            new Dictionary<string, Action<SecretReferenceDeclaration, YamlValue>>
            {
                ["gid"] = static (d, v) => d.Gid = v.ReadScalar(),
                ["mode"] = static (d, v) => d.Mode = MountMapper.ReadMode(v),
                ["source"] = static (d, v) => d.Source = v.ReadNonEmptyString(),
                ["target"] = static (d, v) => d.Target = v.ReadNonEmptyString(),
                ["uid"] = static (d, v) => d.Uid = v.ReadScalar(),
            }
        );

    private static List<SecretOrConfigMount> Read<T>(
        YamlValue value,
        ComposeKeyTable<SecretReferenceDeclaration> table,
        string description,
        string folder,
        IReadOnlyDictionary<string, T> declared,
        Func<T, string> getName
    )
    {
        var mounts = new List<SecretOrConfigMount>();
        foreach (var item in value.ReadItems())
        {
            var declaration = new SecretReferenceDeclaration();
            table.Read(item, declaration);
            if (declaration.Source is not { } source)
            {
                if (item.Node is YamlNode.Mapping map && map["source"] is null or { IsNull: true })
                    item.ReportError($"bad_{description}", $"{item.Path} has no {description}.", "Add `source:`.");
                continue;
            }

            if (!declared.TryGetValue(source, out var spec))
            {
                ReportUndefined(item, description, source, declared.Keys);
                continue;
            }

            var target = declaration.Target ?? source;
            mounts.Add(
                new SecretOrConfigMount(
                    getName(spec),
                    PathNormalizer.Clean(target.StartsWith('/') ? target : folder + target)
                )
                {
                    Uid = declaration.Uid,
                    Gid = declaration.Gid,
                    Mode = declaration.Mode,
                }
            );
        }

        foreach (var duplicate in mounts.GroupBy(g => g.Target).Where(g => g.Count() > 1))
            value.ReportError(
                "duplicate_target",
                $"{value.Path} mounts two files at {ComposeProblemCollector.Quote(duplicate.Key)}.",
                "Use a different `target` for one of the two files."
            );
        return mounts;
    }

    public static void ReportUndefined(YamlValue item, string description, string source, IEnumerable<string> declared)
    {
        var suggestion = SpellingAdvisor.FindNearest(source, declared);
        item.ReportError(
            $"undefined_{description}",
            $"{item.Path} refers to the {description} {ComposeProblemCollector.Quote(source)}, which is not declared.",
            suggestion is null
                ? $"Declare it at the top level, under `{description}s:`."
                : $"Did you mean `{suggestion}`?"
        );
    }
}
