using Gantry.Compose.Mapping;
using Gantry.Compose.Values;
using Gantry.Model.Provisioning;

namespace Gantry.Compose.Manifests;

/// <summary>The keys of the entries in each section of a manifest.</summary>
internal static class ManifestEntryMapper
{
    /// <summary>In the order in which sections are applied, unless <c>depends_on</c> says otherwise.</summary>
    public static readonly (string Section, Func<string, YamlValue, ManifestEntry> Read)[] Sections =
    [
        ("nodes", ReadNode),
        ("volumes", ReadVolume),
        ("s3", ReadS3),
        ("swarms", (name, value) =>
            ReadResource(name, ResourceKind.Swarm, new([]), value, new() { ["nodes"] = ReadNodes })
        ),
        ("k3s", ReadK3s),
        ("stacks", ReadStack),
    ];

    private static ManifestEntry.Node ReadNode(string name, YamlValue value) =>
        Read(
            new ManifestEntry.Node(name),
            value,
            new()
            {
                ["ssh"] = static (e, v) => e with { Ssh = v.ReadNonEmptyString() },
                ["host_key"] = static (e, v) => e with { HostKey = v.ReadNonEmptyString() },
                ["identity"] = static (e, v) => e with { Identity = v.ReadNonEmptyString() },
                ["ssh_options"] = static (e, v) => e with { SshOptions = v.ReadStringList() },
                ["labels"] = static (e, v) => e with { Labels = v.ReadStringMap() },
            }
        );

    private static ManifestEntry.Stack ReadStack(string name, YamlValue value)
    {
        var stack = Read(
            new ManifestEntry.Stack(name),
            value,
            new()
            {
                ["file"] = static (e, v) => e with { Files = v.ReadStringList() },
                ["env_file"] = static (e, v) => e with { EnvFiles = v.ReadStringList() },
                ["profiles"] = static (e, v) => e with { Profiles = v.ReadStringList() },
            }
        );
        Require(stack.Files.Count > 0, value, "file");
        return stack;
    }

    private static ManifestEntry.Resource ReadVolume(string name, YamlValue value) =>
        ReadResource(
            name,
            ResourceKind.Volume,
            new([]),
            value,
            new() { ["node"] = ReadOneNode, ["folder"] = static (s, v) => s with { Folder = v.ReadNonEmptyString() } }
        );

    private static ManifestEntry.Resource ReadS3(string name, YamlValue value) =>
        ReadResource(
            name,
            ResourceKind.S3,
            new([]) { S3 = new() },
            value,
            new()
            {
                ["node"] = ReadOneNode,
                ["type"] = static (s, v) => s with { S3 = s.S3! with { Type = v.ReadNonEmptyString() ?? "" } },
                ["port"] = static (s, v) => s with { S3 = s.S3! with { Port = GantryExtensionMapper.ReadPort(v) } },
                ["bucket"] = static (s, v) => s with { S3 = s.S3! with { Bucket = v.ReadNonEmptyString() ?? "" } },
                ["image"] = static (s, v) => s with { S3 = s.S3! with { Image = v.ReadNonEmptyString() } },
            }
        );

    private static ManifestEntry.Resource ReadK3s(string name, YamlValue value)
    {
        var cluster = ReadResource(
            name,
            ResourceKind.K3s,
            new([]) { Release = new("", []) },
            value,
            new()
            {
                ["nodes"] = ReadNodes,
                ["ha"] = static (s, v) => s with { IsHighlyAvailable = v.ReadBool() ?? false },
                ["version"] = static (s, v) =>
                    s with
                    {
                        Release = s.Release! with { Version = v.ReadNonEmptyString() ?? "" },
                    },
                ["sha256"] = static (s, v) => s with { Release = s.Release! with { Checksums = v.ReadStringList() } },
                ["source"] = static (s, v) => s with { Release = s.Release! with { Source = v.ReadNonEmptyString() } },
            }
        );
        Require(cluster.Spec.Release!.Version.Length > 0, value, "version");
        Require(cluster.Spec.Release.Checksums.Count > 0, value, "sha256");
        return cluster;
    }

    private static ResourceSpec ReadOneNode(ResourceSpec spec, YamlValue value) =>
        spec with
        {
            Nodes = [value.ReadNonEmptyString() ?? ""],
        };

    private static ResourceSpec ReadNodes(ResourceSpec spec, YamlValue value) =>
        spec with
        {
            Nodes = value.ReadStringList(),
        };

    private static ManifestEntry.Resource ReadResource(
        string name,
        ResourceKind kind,
        ResourceSpec defaults,
        YamlValue value,
        Dictionary<string, Func<ResourceSpec, YamlValue, ResourceSpec>> keys
    )
    {
        var resource = Read(
            new ManifestEntry.Resource(name, kind, defaults),
            value,
            keys.ToDictionary(
                key => key.Key,
                Func<ManifestEntry.Resource, YamlValue, ManifestEntry.Resource> (key) =>
                    (e, v) => e with { Spec = key.Value(e.Spec, v) }
            )
        );
        Require(resource.Spec.Nodes.Count > 0, value, keys.ContainsKey("node") ? "node" : "nodes");
        return resource;
    }

    private static T Read<T>(T entry, YamlValue value, Dictionary<string, Func<T, YamlValue, T>> keys)
        where T : ManifestEntry
    {
        keys["depends_on"] = static (e, v) => (T)((ManifestEntry)e with { DependsOn = v.ReadStringList() });
        var builder = new ImmutableRecordBuilder<T>(entry);
        new ComposeKeyTable<ImmutableRecordBuilder<T>>(
            ManifestReader.NameKey,
            keys.ToDictionary(
                key => key.Key,
                Action<ImmutableRecordBuilder<T>, YamlValue> (key) => (b, v) => b.Value = key.Value(b.Value, v)
            )
        ).Read(value, builder);
        return builder.Value;
    }

    private static void Require(bool isPresent, YamlValue entry, string key)
    {
        if (!isPresent)
            entry.ReportError("missing_key", $"{entry.Path} needs `{key}`.");
    }
}
