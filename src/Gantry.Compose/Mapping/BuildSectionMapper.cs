using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of <c>build</c>.</summary>
internal static class BuildSectionMapper
{
    public static readonly ComposeKeyTable<SecretReferenceDeclaration> Secret = new(
        "services.*.build.secrets[]",
        new Dictionary<string, Action<SecretReferenceDeclaration, YamlValue>>
        {
            ["source"] = static (d, v) => d.Source = v.Word(),
            ["target"] = static (d, v) => d.Target = v.Word(),
        },
        "gid", "mode", "uid");

    public static readonly ComposeKeyTable<ServiceDeclaration> Table = new(
        "services.*.build",
        new Dictionary<string, Action<ServiceDeclaration, YamlValue>>
        {
            ["additional_contexts"] = static (s, v) => s.Build = s.Build! with { AdditionalContexts = v.Texts() },
            ["args"] = static (s, v) => s.Build = s.Build! with { Args = Args(v, s.Scope) },
            ["cache_from"] = static (s, v) => s.Build = s.Build! with { CacheFrom = v.Words() },
            ["cache_to"] = static (s, v) => s.Build = s.Build! with { CacheTo = v.Words() },
            ["context"] = static (s, v) => s.Build = s.Build! with { Context = v.Word() ?? "." },
            ["dockerfile"] = static (s, v) => s.Build = s.Build! with { Dockerfile = v.WordIfAny() },
            ["dockerfile_inline"] = static (s, v) => s.Build = s.Build! with { DockerfileInline = v.WordIfAny() },
            ["entitlements"] = static (s, v) => s.Build = s.Build! with { Entitlements = v.Words() },
            ["extra_hosts"] = static (s, v) => s.Build = s.Build! with { ExtraHosts = ContainerSettingParser.ExtraHosts(v) },
            ["labels"] = static (s, v) => s.Build = s.Build! with { Labels = LabelMapper.Read(v) },
            ["network"] = static (s, v) => s.Build = s.Build! with { Network = v.WordIfAny() },
            ["no_cache"] = static (s, v) => s.Build = s.Build! with { NoCache = v.Bool() ?? false },
            ["no_cache_filter"] = static (s, v) => s.Build = s.Build! with { NoCacheFilter = v.Words() },
            ["platforms"] = static (s, v) => s.Build = s.Build! with { Platforms = [.. v.Items().Select(ContainerSettingParser.Platform).OfType<string>()] },
            ["privileged"] = static (s, v) => s.Build = s.Build! with { Privileged = v.Bool() ?? false },
            ["provenance"] = static (s, v) => s.Build = s.Build! with { Provenance = v.Anything() },
            ["pull"] = static (s, v) => s.Build = s.Build! with { Pull = v.Bool() ?? false },
            ["sbom"] = static (s, v) => s.Build = s.Build! with { Sbom = v.Anything() },
            ["secrets"] = static (s, v) => s.Build = s.Build! with { Secrets = Secrets(v, s.Scope) },
            ["shm_size"] = static (s, v) => s.Build = s.Build! with { ShmSizeBytes = v.Bytes() ?? 0 },
            ["ssh"] = static (s, v) => s.Build = s.Build! with { Ssh = Ssh(v) },
            ["tags"] = static (s, v) => s.Build = s.Build! with { Tags = [.. v.Items().Select(ContainerSettingParser.Image).OfType<string>()] },
            ["target"] = static (s, v) => s.Build = s.Build! with { Target = v.WordIfAny() },
            ["ulimits"] = static (s, v) => s.Build = s.Build! with { Ulimits = UlimitMapper.Read(v) },
        },
        "isolation");

    public static void Read(ServiceDeclaration service, YamlValue value)
    {
        service.Build = new BuildSpec(".");
        Table.Read(value, service);
        if (service.Build is { Dockerfile: not null, DockerfileInline: not null })
            value.Error("conflict", $"{value.Path} has both dockerfile and dockerfile_inline.", "Keep one of them.");
    }

    private static SortedDictionary<string, string?> Args(YamlValue value, DeclaredStackResources scope)
    {
        var args = new SortedDictionary<string, string?>(StringComparer.Ordinal);
        foreach (var (entry, member) in value.Members())
            args[entry.Key] = entry.Value.IsNull ? scope.Bundle.Variables.GetValueOrDefault(entry.Key) : member.Anything();
        return args;
    }

    private static List<BuildSecret> Secrets(YamlValue value, DeclaredStackResources scope)
    {
        var secrets = new List<BuildSecret>();
        foreach (var item in value.Items())
        {
            var draft = new SecretReferenceDeclaration();
            Secret.Read(item, draft);
            if (draft.Source is not { } source)
                continue;
            if (!scope.DeclaredSecrets.TryGetValue(source, out var declared))
                SecretMountMapper.Undefined(item, "secret", source, scope.DeclaredSecrets.Keys);
            else if (declared.External)
                item.Error("unsupported_value", $"{item.Path} refers to the external secret {ComposeProblemCollector.Quote(source)}. Images are built on the client, which cannot read the secrets of the cluster.", "Declare the secret with `file:` or `environment:` instead.");
            else if (declared.Driver is not null)
                item.Error("unsupported_value", $"{item.Path} refers to the secret {ComposeProblemCollector.Quote(source)}, which has a driver. Images are built on the client, which cannot ask the plug-ins of the nodes.", "Declare the secret with `file:` or `environment:`.");
            else
                secrets.Add(new BuildSecret(declared.Name, draft.Target ?? source));
        }

        return secrets;
    }

    // `default`, `id=path`, or a mapping of both.
    private static List<string> Ssh(YamlValue value) => value.Node is YamlNode.Mapping
        ? [.. value.Members().Select(m => m.Entry.Value.IsNull ? m.Entry.Key : $"{m.Entry.Key}={m.Value.Anything()}")]
        : [.. value.Words()];
}
