using System.Globalization;
using Gantry.Compose.Reading;
using Gantry.Model.Services;

namespace Gantry.UnitTests.Compose.Conformance;

/// <summary>
/// Normalizes a service of a <c>config</c> output to key-value facts that can be compared between programs. Short and
/// long forms are equal. Defaults and empty names in lists are ignored. Order matters for command arguments, but not
/// for mounts, ports and names. Durations, sizes and CPUs are compared as amounts, other values as text. Volumes,
/// networks, secrets and configs are named without the stack prefix. <c>restart</c>, <c>mem_limit</c>, <c>cpus</c> and
/// <c>scale</c> map to their <c>deploy</c> equivalents, and <c>deploy</c> takes precedence.
/// </summary>
/// <param name="root">The whole output.</param>
internal sealed class ServiceFacts(YamlNode.Mapping root, ConfigValues values)
{
    // Keys that are normalized separately, or matter only to the program that printed them.
    private static readonly HashSet<string> Elsewhere =
    [
        "build",
        "deploy",
        "env_file",
        "healthcheck",
        "logging",
        "networks",
        "profiles",
        "restart",
        "scale",
        "volumes",
        "tmpfs",
        "ports",
        "mem_limit",
        "mem_reservation",
        "cpus",
        "pids_limit",
        "depends_on",
        "command",
        "entrypoint",
        "extra_hosts",
        "ulimits",
        "secrets",
        "configs",
        "devices",
        "links",
        "dns",
        "dns_search",
        "dns_opt",
        "expose",
    ];

    private static readonly string[] Names = ["dns", "dns_search", "dns_opt", "expose"];

    private static readonly string[] Namespaces = ["network_mode", "ipc", "pid"];

    private static readonly Dictionary<string, string> DefaultOptions = new()
    {
        ["max-file"] = "3",
        ["max-size"] = "10m",
    };

    private readonly SortedDictionary<string, string> _facts = new(StringComparer.Ordinal);

    public static SortedDictionary<string, string> Collect(
        YamlNode.Mapping root,
        YamlNode.Mapping service,
        ConfigValues values
    )
    {
        var facts = new ServiceFacts(root, values);
        facts.Read(service);
        return facts._facts;
    }

    private void Read(YamlNode.Mapping service)
    {
        foreach (
            var entry in service.Entries.Where(e =>
                !Elsewhere.Contains(e.Key) && !e.Key.StartsWith("x-", StringComparison.Ordinal)
            )
        )
            Put(entry.Key, entry.Value);

        AddWords("command", service["command"]);
        AddWords("entrypoint", service["entrypoint"]);
        ReadHealth(service["healthcheck"] as YamlNode.Mapping);
        ReadDeploy(service, service["deploy"] as YamlNode.Mapping ?? ConfigValues.NoMap);
        ReadLogging(service["logging"] as YamlNode.Mapping);
        ReadNetworks(service);
        ReadMounts(service);
        Set("ports", ConfigValues.Items(service["ports"]).SelectMany(values.Ports));
        Set(
            "secrets",
            ConfigValues.Items(service["secrets"]).Select(s => values.Grant(root, "secrets", s, "/run/secrets/"))
        );
        Set("configs", ConfigValues.Items(service["configs"]).Select(c => values.Grant(root, "configs", c, "/")));
        Set(
            "extra_hosts",
            ConfigValues
                .Items(service["extra_hosts"])
                .Select(h => values.GetText(h).Contains('=') ? values.GetText(h) : NormalizeHost(values.GetText(h)))
        );
        Set("devices", ConfigValues.Items(service["devices"]).Select(values.Device));
        Set(
            "links",
            ConfigValues.Items(service["links"]).Select(values.GetText).Select(l => l.Contains(':') ? l : $"{l}:{l}")
        );
        foreach (var key in Names)
            Set(key, ConfigValues.Items(service[key]).Select(values.GetText).Where(t => t.Length > 0));
        ReadDependencies(service);
        ReadUlimits(service["ulimits"] as YamlNode.Mapping);
    }

    private void ReadMounts(YamlNode.Mapping service)
    {
        foreach (var (key, kind) in new[] { ("volumes", "volume"), ("tmpfs", "tmpfs") })
        {
            foreach (var mount in ConfigValues.Items(service[key]))
            {
                var (target, detail) = new MountFact(root, values).Parse(mount, kind);
                _facts[$"volumes.{target}"] = detail;
            }
        }
    }

    private void ReadDependencies(YamlNode.Mapping service)
    {
        // Links and shared namespaces also imply a dependency (compose-go, normalize.go).
        const string shared = "service:";
        var sharing = Namespaces
            .Select(k => values.GetText(service[k]))
            .Where(t => t.StartsWith(shared, StringComparison.Ordinal))
            .Select(t => t[shared.Length..]);
        foreach (var link in ConfigValues.Items(service["links"]).Select(values.GetText).Concat(sharing))
            _facts[$"depends_on.{link.Split(':')[0]}"] = "service_started";
        foreach (var (name, at) in Named(service["depends_on"]))
            _facts[$"depends_on.{name}"] =
                at is YamlNode.Mapping map && map["condition"] is { } condition
                    ? values.GetText(condition)
                    : "service_started";
    }

    private void ReadUlimits(YamlNode.Mapping? limits)
    {
        foreach (var limit in limits?.Entries ?? [])
            _facts[$"ulimits.{limit.Key}"] = limit.Value is YamlNode.Mapping pair
                ? $"{values.GetText(pair["soft"])} {values.GetText(pair["hard"])}"
                : $"{values.GetText(limit.Value)} {values.GetText(limit.Value)}";
    }

    private static string NormalizeHost(string host) =>
        host.IndexOf(':') is > 0 and var colon ? $"{host[..colon]}={host[(colon + 1)..]}" : host;

    private void ReadHealth(YamlNode.Mapping? health)
    {
        if (health is null)
            return;
        var words = health["test"] is YamlNode.Scalar text
            ? ["CMD-SHELL", values.GetText(text)]
            : ConfigValues.Items(health["test"]).Select(values.GetText).ToList();
        if (words is ["NONE"] || (health["disable"] is { } disable && values.GetText(disable) == "true"))
        {
            _facts["healthcheck"] = "none";
            return;
        }

        if (words.Count > 0)
            _facts["healthcheck.test"] = ConfigValues.Join(words);
        foreach (var entry in health.Entries.Where(e => e.Key is not ("test" or "disable")))
            Put($"healthcheck.{entry.Key}", entry.Value);
    }

    private void ReadDeploy(YamlNode.Mapping service, YamlNode.Mapping deploy)
    {
        foreach (
            var entry in deploy.Entries.Where(e =>
                e.Key is not ("restart_policy" or "mode" or "replicas" or "placement")
            )
        )
            Put($"deploy.{entry.Key}", entry.Value);
        foreach (
            var (key, place) in new[]
            {
                ("mem_limit", "limits.memory"),
                ("cpus", "limits.cpus"),
                ("pids_limit", "limits.pids"),
                ("mem_reservation", "reservations.memory"),
            }
        )
        {
            if (service[key] is { IsNull: false } specified && !_facts.ContainsKey($"deploy.resources.{place}"))
                Put($"deploy.resources.{place}", specified);
        }

        var mode = deploy["mode"] is { IsNull: false } declared ? values.GetText(declared) : "replicated";
        _facts["deploy.mode"] = mode;
        if (!mode.StartsWith("global", StringComparison.Ordinal))
            _facts["deploy.replicas"] = (deploy["replicas"] ?? service["scale"]) is { IsNull: false } count
                ? values.GetText(count)
                : "1";
        ReadPlacement(deploy["placement"] as YamlNode.Mapping ?? ConfigValues.NoMap);
        _facts["restart"] = Restart(service["restart"], deploy["restart_policy"] as YamlNode.Mapping);
    }

    private void ReadPlacement(YamlNode.Mapping placement)
    {
        foreach (var entry in placement.Entries.Where(e => e.Key is not "preferences"))
            Put($"deploy.placement.{entry.Key}", entry.Value);
        var preferences = ConfigValues
            .Items(placement["preferences"])
            .Select(p => values.GetText((p as YamlNode.Mapping)?["spread"]))
            .ToList();
        if (preferences.Count > 0)
            _facts["deploy.placement.preferences"] = ConfigValues.Join(preferences);
    }

    private string Restart(YamlNode? restart, YamlNode.Mapping? policy)
    {
        if (policy is null)
        {
            var word = restart is null or { IsNull: true } ? "always" : values.GetText(restart);
            var attempts = word.StartsWith("on-failure:", StringComparison.Ordinal)
                ? $" {word["on-failure:".Length..]}"
                : "";
            return word switch
            {
                "always" or "unless-stopped" => "any",
                "no" or "false" => "none",
                _ => "on-failure" + attempts,
            };
        }

        var parts = new List<string>
        {
            policy["condition"] is { IsNull: false } condition ? values.GetText(condition) : "any",
        };
        foreach (var key in new[] { "max_attempts", "delay", "window" })
        {
            if (policy[key] is { IsNull: false } value && values.Canonical(key, value) is not "0" and var amount)
                parts.Add(key is "max_attempts" ? amount : $"{key} {amount}");
        }

        return string.Join(' ', parts);
    }

    private void ReadLogging(YamlNode.Mapping? logging)
    {
        var driver = logging?["driver"] is { IsNull: false } named ? values.GetText(named) : "json-file";
        var options = (logging?["options"] as YamlNode.Mapping)?.Entries.ToDictionary(
            o => o.Key,
            o => values.GetText(o.Value)
        );
        _facts["logging"] = driver;
        foreach (var (key, value) in options ?? (logging is null ? DefaultOptions : []))
            _facts[$"logging.{key}"] = value;
    }

    private void ReadNetworks(YamlNode.Mapping service)
    {
        if (service["network_mode"] is { IsNull: false })
            return;
        var named = Named(service["networks"]).ToList();
        if (named.Count == 0)
            _facts[$"networks.{values.GetName(root, "networks", "default")}"] = "";
        foreach (var (key, node) in named)
        {
            var name = values.GetName(root, "networks", key);
            _facts[$"networks.{name}"] = "";
            foreach (var entry in (node as YamlNode.Mapping)?.Entries ?? [])
                Put($"networks.{name}.{entry.Key}", entry.Value);
        }
    }

    private IEnumerable<(string Name, YamlNode? Node)> Named(YamlNode? node) =>
        node is YamlNode.Mapping map
            ? map.Entries.Select(e => (e.Key, (YamlNode?)e.Value))
            : ConfigValues.Items(node).Select(i => (values.GetText(i), (YamlNode?)null));

    private void AddWords(string key, YamlNode? node)
    {
        if (node is null or { IsNull: true })
            return;
        var words = node is YamlNode.Scalar text
            ? ShellWordSplitter.Split(values.GetText(text)) ?? ["unclosed quote"]
            : ConfigValues.Items(node).Select(values.GetText);
        _facts[key] = ConfigValues.Join(words);
    }

    private void Set(string key, IEnumerable<string> values)
    {
        var sorted = values.Distinct().Order(StringComparer.Ordinal).ToList();
        if (sorted.Count > 0)
            _facts[key] = ConfigValues.Join(sorted);
    }

    private void Put(string key, YamlNode node)
    {
        switch (node)
        {
            case YamlNode.Mapping map:
                foreach (var entry in map.Entries)
                    Put($"{key}.{entry.Key}", entry.Value);
                break;
            case YamlNode.Sequence labels when key.EndsWith("labels", StringComparison.Ordinal):
                foreach (var label in labels.Items.Select(values.GetText))
                    _facts[$"{key}.{label.Split('=')[0]}"] = label.Contains('=')
                        ? label[(label.IndexOf('=') + 1)..]
                        : "";
                break;
            case YamlNode.Sequence list when list.Items.All(i => i is YamlNode.Scalar):
                Set(key, list.Items.Select(values.GetText));
                break;
            case YamlNode.Sequence list:
                for (var i = 0; i < list.Items.Count; i++)
                    Put(string.Create(CultureInfo.InvariantCulture, $"{key}[{i}]"), list.Items[i]);
                break;
            case { IsNull: false }
                when values.Canonical(key, node) is var value && !ConfigValues.SaysNothing(key, value):
                _facts[key] = value;
                break;
        }
    }
}
