using System.Globalization;
using System.Text.Json.Nodes;
using Gantry.Compose.Mapping;
using Gantry.Model.Api;
using Gantry.Model.Configs;
using Gantry.Model.Networks;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;

namespace Gantry.Compose.Writing;

/// <summary>
/// Converts the model to a compose file in long forms, with every name resolved. Reading it again gives the same model.
/// </summary>
internal static class ComposeDocumentBuilder
{
    public static JsonObject Build(StackSpec stack) =>
        new JsonObject
        {
            ["name"] = stack.Name,
            ["services"] = new JsonObject(
                stack.Services.Select(s => CreateMember(s.Name, ServiceSectionWriter.ToJson(s, stack)))
            ),
        }
            .Add("x-gantry", stack is not { Node: null, EncryptedPaths: null, FileAnswers: null }, () =>
                new JsonObject()
                    .Add("files", stack.FileAnswers is not null, () =>
                        new JsonObject(
                            stack
                                .FileAnswers!.GroupBy(answer => answer.Kind, answer => answer.Path)
                                .Select(paths => CreateMember(paths.Key, WriteTexts([.. paths])))
                        )
                    )
                    .Add("keep_encrypted", stack.EncryptedPaths is not null, () => WriteTexts(stack.EncryptedPaths!))
                    .Add("node", stack.Node is not null, () => WriteText(stack.Node!))
            )
            .AddAll("networks", stack.Networks, n => CreateMember(GetNetworkKey(n.Name, stack), WriteNetwork(n)))
            .AddAll("volumes", stack.Volumes, v => CreateMember(GetVolumeKey(v.Name, stack), WriteVolume(v)))
            .AddAll("secrets", stack.Secrets, s => CreateMember(GetSecretKey(s.Name, stack), WriteSecret(s)))
            .AddAll("configs", stack.Configs, c => CreateMember(GetConfigKey(c.Name, stack), WriteConfig(c)));

    public static string GetNetworkKey(string name, StackSpec stack) =>
        GetKey(name, stack.Name, stack.Networks.Select(n => n.Name));

    public static string GetVolumeKey(string name, StackSpec stack) =>
        VolumeNameTemplate.IsTemplate(name)
            ? name.Replace(VolumeNameTemplate.Slot, "SLOT", StringComparison.Ordinal)
            : GetKey(name, stack.Name, stack.Volumes.Select(v => v.Name));

    public static string GetSecretKey(string name, StackSpec stack) =>
        GetKey(name, stack.Name, stack.Secrets.Select(s => s.Name));

    public static string GetConfigKey(string name, StackSpec stack) =>
        GetKey(name, stack.Name, stack.Configs.Select(c => c.Name));

    /// <summary>Writes a text so that interpolation leaves it unchanged.</summary>
    public static JsonNode WriteText(string value) =>
        JsonValue.Create(value.Replace("$", "$$", StringComparison.Ordinal));

    public static JsonNode WriteDuration(TimeSpan value) => JsonValue.Create(DurationParser.Write(value));

    public static JsonNode WriteCpus(long nanos) =>
        JsonValue.Create((nanos / 1_000_000_000m).ToString("0.#########", CultureInfo.InvariantCulture));

    /// <summary>Writes a size as text, like docker's own output.</summary>
    public static JsonNode WriteBytes(long bytes) => JsonValue.Create(bytes.ToString(CultureInfo.InvariantCulture));

    public static JsonArray WriteTexts(IEnumerable<string> values) => new([.. values.Select(WriteText)]);

    public static JsonObject WriteTexts(IReadOnlyDictionary<string, string> values) =>
        new(values.Select(v => CreateMember(v.Key, WriteText(v.Value))));

    /// <summary>Converts hosts from the engine's form <c>host:ip</c>.</summary>
    public static JsonArray WriteHosts(IEnumerable<string> hosts) =>
        WriteTexts(hosts.Select(h => $"{h[..h.IndexOf(':')]}={h[(h.IndexOf(':') + 1)..]}"));

    public static JsonObject WriteUlimits(IEnumerable<Ulimit> limits) =>
        new(limits.Select(u => CreateMember(u.Name, new JsonObject { ["hard"] = u.Hard, ["soft"] = u.Soft })));

    public static JsonObject Add(this JsonObject tree, string key, bool isReported, Func<JsonNode?> value)
    {
        if (isReported)
            tree[key] = value();
        return tree;
    }

    public static KeyValuePair<string, JsonNode?> CreateMember(string key, JsonNode? value) => new(key, value);

    private static JsonObject AddAll<T>(
        this JsonObject tree,
        string key,
        IReadOnlyList<T> items,
        Func<T, KeyValuePair<string, JsonNode?>> member
    ) => tree.Add(key, items.Count > 0, () => new JsonObject(items.Select(member)));

    // Uses a network's or volume's name without the stack's prefix, unless another one already has that name.
    private static string GetKey(string name, string stack, IEnumerable<string> names)
    {
        var prefix = stack + "_";
        var key = name.StartsWith(prefix, StringComparison.Ordinal) ? name[prefix.Length..] : name;
        return ResourceNameValidator.IsEngineName(key) && !names.Contains(key) ? key : name;
    }

    private static JsonObject WriteNetwork(NetworkSpec network) =>
        network.External
            ? new JsonObject { ["external"] = true, ["name"] = network.Name }
            : new JsonObject { ["name"] = network.Name, ["driver"] = network.Driver }
                .Add("attachable", network.Attachable, () => true)
                .Add("driver_opts", network.Options.Count > 0, () => WriteTexts(network.Options))
                .Add("internal", network.Internal, () => true)
                .Add("enable_ipv6", network.EnableIpv6, () => true)
                .Add("ipam", (network.Subnet ?? network.Ipv6Subnet) is not null, () =>
                    new JsonObject { ["config"] = WritePools(network) }
                )
                .Add("labels", network.Labels.Count > 0, () => WriteTexts(network.Labels));

    private static JsonArray WritePools(NetworkSpec network)
    {
        var pools = new[]
        {
            (Subnet: network.Subnet, Rules: network.Addresses),
            (Subnet: network.Ipv6Subnet, Rules: network.Ipv6Addresses),
        };
        return new JsonArray([
            .. pools.Where(p => p.Subnet is not null).Select(p => WritePool(p.Subnet!, p.Rules ?? new IpamSpec())),
        ]);
    }

    private static JsonObject WritePool(string subnet, IpamSpec ipam) =>
        new JsonObject { ["subnet"] = subnet }
            .Add("aux_addresses", ipam.Reserved.Count > 0, () => WriteTexts(ipam.Reserved))
            .Add("gateway", ipam.Gateway is not null, () => ipam.Gateway)
            .Add("ip_range", ipam.IpRange is not null, () => ipam.IpRange);

    private static JsonObject WriteSecret(SecretSpec secret) =>
        secret.External
            ? new JsonObject { ["external"] = true, ["name"] = secret.Name }
            : new JsonObject { ["name"] = secret.Name }
                .Add("driver", secret.Driver is not null, () => WriteText(secret.Driver!))
                .Add("driver_opts", secret.DriverOptions?.Count > 0, () => WriteTexts(secret.DriverOptions!))
                .Add("environment", secret.Environment is not null, () => WriteText(secret.Environment!))
                .Add("file", secret.File is not null, () => WriteText(secret.File!))
                .Add("labels", secret.Labels.Count > 0, () => WriteTexts(secret.Labels))
                .Add("template_driver", secret.TemplateDriver is not null, () => WriteText(secret.TemplateDriver!))
                .Add("x-gantry", secret.Variable is not null || secret.IsUnchecked || secret.IsStored, () =>
                    new JsonObject()
                        .Add("generate", secret.GeneratedLength is not null, () => secret.GeneratedLength)
                        .Add("stored", secret is { IsStored: true, GeneratedLength: null }, () => true)
                        .Add("unchecked", secret.IsUnchecked, () => true)
                        .Add("variable", secret.Variable is not null, () => WriteText(secret.Variable!))
                );

    private static JsonObject WriteConfig(ConfigSpec config) =>
        config.External
            ? new JsonObject { ["external"] = true, ["name"] = config.Name }
            : new JsonObject { ["name"] = config.Name }
                .Add("content", config.Content is not null, () => WriteText(config.Content!))
                .Add("environment", config.Environment is not null, () => WriteText(config.Environment!))
                .Add("file", config.File is not null, () => WriteText(config.File!))
                .Add("labels", config.Labels.Count > 0, () => WriteTexts(config.Labels))
                .Add("template_driver", config.TemplateDriver is not null, () => WriteText(config.TemplateDriver!));

    private static JsonObject WriteVolume(VolumeSpec volume) =>
        volume.External
            ? new JsonObject { ["external"] = true, ["name"] = volume.Name }.Add(
                "x-gantry",
                volume.SharedOn is not null,
                () => new JsonObject { ["shared"] = new JsonObject { ["node"] = WriteText(volume.SharedOn!) } }
            )
            : new JsonObject { ["name"] = volume.Name, ["driver"] = volume.Driver }
                .Add("driver_opts", volume.Options.Count > 0, () => WriteTexts(volume.Options))
                .Add("labels", volume.Labels.Count > 0, () => WriteTexts(volume.Labels));
}
