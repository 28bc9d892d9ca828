using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of <c>build</c>.</summary>
internal static class BuildSectionMapper
{
    public static readonly ComposeKeyTable<SecretReferenceDeclaration> SecretTable = new(
        "services.*.build.secrets[]",
        new Dictionary<string, Action<SecretReferenceDeclaration, YamlValue>>
        {
            ["source"] = static (d, v) => d.Source = v.ReadNonEmptyString(),
            ["target"] = static (d, v) => d.Target = v.ReadNonEmptyString(),
        },
        "gid",
        "mode",
        "uid"
    );

    public static readonly ComposeKeyTable<ServiceDeclaration> Table = new(
        "services.*.build",
        new Dictionary<string, Action<ServiceDeclaration, YamlValue>>
        {
            ["additional_contexts"] = static (s, v) =>
                s.Build = s.Build! with { AdditionalContexts = v.ReadStringMap() },
            ["args"] = static (s, v) => s.Build = s.Build! with { Args = ReadArgs(v, s.Scope) },
            ["cache_from"] = static (s, v) => s.Build = s.Build! with { CacheFrom = v.ReadStringList() },
            ["cache_to"] = static (s, v) => s.Build = s.Build! with { CacheTo = v.ReadStringList() },
            ["context"] = static (s, v) => s.Build = s.Build! with { Context = v.ReadNonEmptyString() ?? "." },
            ["dockerfile"] = static (s, v) => s.Build = s.Build! with { Dockerfile = v.ReadOptionalString() },
            ["dockerfile_inline"] = static (s, v) =>
                s.Build = s.Build! with { DockerfileInline = v.ReadOptionalString() },
            ["entitlements"] = static (s, v) => s.Build = s.Build! with { Entitlements = v.ReadStringList() },
            ["extra_hosts"] = static (s, v) =>
                s.Build = s.Build! with { ExtraHosts = ContainerSettingParser.ParseExtraHosts(v) },
            ["labels"] = static (s, v) => s.Build = s.Build! with { Labels = LabelMapper.Read(v) },
            ["network"] = static (s, v) => s.Build = s.Build! with { Network = v.ReadOptionalString() },
            ["no_cache"] = static (s, v) => s.Build = s.Build! with { NoCache = v.ReadBool() ?? false },
            ["no_cache_filter"] = static (s, v) => s.Build = s.Build! with { NoCacheFilter = v.ReadStringList() },
            ["platforms"] = static (s, v) =>
                s.Build = s.Build! with
                {
                    Platforms = [.. v.ReadItems().Select(ContainerSettingParser.ParsePlatform).OfType<string>()],
                },
            ["privileged"] = static (s, v) => s.Build = s.Build! with { Privileged = v.ReadBool() ?? false },
            ["provenance"] = static (s, v) => s.Build = s.Build! with { Provenance = v.ReadScalar() },
            ["pull"] = static (s, v) => s.Build = s.Build! with { Pull = v.ReadBool() ?? false },
            ["sbom"] = static (s, v) => s.Build = s.Build! with { Sbom = v.ReadScalar() },
            ["secrets"] = static (s, v) => s.Build = s.Build! with { Secrets = ReadSecrets(v, s.Scope) },
            ["shm_size"] = static (s, v) => s.Build = s.Build! with { ShmSizeBytes = v.ReadByteSize() ?? 0 },
            ["ssh"] = static (s, v) => s.Build = s.Build! with { Ssh = ReadSsh(v) },
            ["tags"] = static (s, v) =>
                s.Build = s.Build! with
                {
                    Tags = [.. v.ReadItems().Select(ContainerSettingParser.ParseImage).OfType<string>()],
                },
            ["target"] = static (s, v) => s.Build = s.Build! with { Target = v.ReadOptionalString() },
            ["ulimits"] = static (s, v) => s.Build = s.Build! with { Ulimits = UlimitMapper.Read(v) },
        },
        "isolation"
    );

    public static void Read(ServiceDeclaration service, YamlValue value)
    {
        service.Build = new BuildSpec(".");
        Table.Read(value, service);
        if (service.Build is { Dockerfile: not null, DockerfileInline: not null })
            value.ReportError(
                "conflict",
                $"{value.Path} has both dockerfile and dockerfile_inline.",
                "Keep one of them."
            );
    }

    private static SortedDictionary<string, string?> ReadArgs(YamlValue value, DeclaredStackResources scope)
    {
        var args = new SortedDictionary<string, string?>(StringComparer.Ordinal);
        foreach (var (entry, member) in value.ReadMembers())
            args[entry.Key] = entry.Value.IsNull
                ? scope.Bundle.Variables.GetValueOrDefault(entry.Key)
                : member.ReadScalar();
        return args;
    }

    private static List<BuildSecret> ReadSecrets(YamlValue value, DeclaredStackResources scope)
    {
        var secrets = new List<BuildSecret>();
        foreach (var item in value.ReadItems())
        {
            var declaration = new SecretReferenceDeclaration();
            SecretTable.Read(item, declaration);
            if (declaration.Source is not { } source)
                continue;
            if (!scope.DeclaredSecrets.TryGetValue(source, out var declared))
                SecretMountMapper.ReportUndefined(item, "secret", source, scope.DeclaredSecrets.Keys);
            else if (declared.External)
                item.ReportError(
                    "unsupported_value",
                    $"{item.Path} refers to the external secret {ComposeProblemCollector.Quote(source)}, which a build cannot read.",
                    "Declare the secret with `file:` or `environment:` instead."
                );
            else if (declared.Driver is not null)
                item.ReportError(
                    "unsupported_value",
                    $"{item.Path} refers to the secret {ComposeProblemCollector.Quote(source)}, which has a driver. A build cannot ask the plug-ins of the nodes.",
                    "Declare the secret with `file:` or `environment:`."
                );
            else
                secrets.Add(new BuildSecret(declared.Name, declaration.Target ?? source));
        }

        return secrets;
    }

    // `default`, `id=path`, or a mapping of both.
    private static List<string> ReadSsh(YamlValue value) =>
        value.Node is YamlNode.Mapping
            ?
            [
                .. value
                    .ReadMembers()
                    .Select(m => m.Entry.Value.IsNull ? m.Entry.Key : $"{m.Entry.Key}={m.Value.ReadScalar()}"),
            ]
            : [.. value.ReadStringList()];
}
