using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>volumes</c> in long form, and <c>tmpfs</c>.</summary>
internal static class MountMapper
{
    private const string EngineSocket = "/var/run/docker.sock";

    private static readonly Dictionary<string, string> Types = new()
    {
        ["volume"] = "volume",
        ["bind"] = "bind",
        ["tmpfs"] = "tmpfs",
        ["image"] = "image",
    };

    private static readonly Dictionary<string, string> Propagations = new[]
    {
        "private",
        "rprivate",
        "shared",
        "rshared",
        "slave",
        "rslave",
    }.ToDictionary(p => p);

    // "enabled" is the default.
    private static readonly Dictionary<string, string?> Recursions = new()
    {
        ["enabled"] = null,
        ["disabled"] = "disabled",
        ["writable"] = "writable",
        ["readonly"] = "readonly",
    };

    private static readonly Dictionary<string, string> SeLinuxModes = new() { ["z"] = "z", ["Z"] = "Z" };

    public static readonly ComposeKeyTable<MountDeclaration> BindTable = new(
        "services.*.volumes[].bind",
        new Dictionary<string, Action<MountDeclaration, YamlValue>>
        {
            ["create_host_path"] = static (m, v) => m.CreateHostPath = v.ReadBool() ?? true,
            ["propagation"] = static (m, v) =>
                m.Propagation = v.TryChoice(Propagations, out var propagation) ? propagation : null,
            ["recursive"] = static (m, v) =>
                m.Recursive = v.TryChoice(Recursions, out var recursive) ? recursive : null,
            ["selinux"] = static (m, v) => m.SeLinux = v.TryChoice(SeLinuxModes, out var label) ? label : null,
        }
    );

    public static readonly ComposeKeyTable<MountDeclaration> VolumeTable = new(
        "services.*.volumes[].volume",
        new Dictionary<string, Action<MountDeclaration, YamlValue>>
        {
            ["labels"] = static (m, v) => m.Labels = v,
            ["nocopy"] = static (m, v) => m.NoCopy = v.ReadBool() ?? false,
            ["subpath"] = static (m, v) => m.Subpath = ReadSubpath(v),
        }
    );

    public static readonly ComposeKeyTable<MountDeclaration> TmpfsTable = new(
        "services.*.volumes[].tmpfs",
        new Dictionary<string, Action<MountDeclaration, YamlValue>>
        {
            ["mode"] = static (m, v) => m.Mode = ReadMode(v),
            ["size"] = static (m, v) => m.SizeBytes = ReadSize(v),
        }
    );

    public static readonly ComposeKeyTable<MountDeclaration> ImageTable = new(
        "services.*.volumes[].image",
        new Dictionary<string, Action<MountDeclaration, YamlValue>>
        {
            ["subpath"] = static (m, v) => m.Subpath = ReadSubpath(v),
        }
    );

    public static readonly ComposeKeyTable<MountDeclaration> Table = new(
        "services.*.volumes[]",
        new Dictionary<string, Action<MountDeclaration, YamlValue>>
        {
            ["bind"] = static (m, v) => ReadSection(m, v, BindTable),
            ["consistency"] = static (_, v) =>
                v.Log.Warn(
                    v.Position,
                    "no_effect",
                    $"{v.Path} has no effect: it only applies to file sharing in Docker Desktop.",
                    "Remove it."
                ),
            ["image"] = static (m, v) => ReadSection(m, v, ImageTable),
            ["read_only"] = static (m, v) => m.ReadOnly = v.ReadBool() ?? false,
            ["source"] = static (m, v) => m.Source = v.ReadNonEmptyString(),
            ["target"] = static (m, v) => m.Target = v.ReadNonEmptyString(),
            ["tmpfs"] = static (m, v) => ReadSection(m, v, TmpfsTable),
            ["type"] = static (m, v) => m.Type = ReadType(v),
            ["volume"] = static (m, v) => ReadSection(m, v, VolumeTable),
        }
    );

    public static void Read(ServiceDeclaration service, YamlValue value)
    {
        foreach (var item in value.ReadItems())
        {
            var declaration = new MountDeclaration();
            Table.Read(item, declaration);
            if (item.Node is YamlNode.Mapping map && ToMount(service.Scope, item, map, declaration) is { } mount)
                service.Mounts.Add((mount, item.Position));
        }
    }

    /// <summary>Reads <c>use_api_socket</c>. As a bind mount, the socket needs the role operator.</summary>
    public static void ReadApiSocket(ServiceDeclaration service, YamlValue value)
    {
        if (value.ReadBool() is not true)
            return;
        service.ApiSocket = new Mount(MountType.Bind, EngineSocket, EngineSocket) { CreateHostPath = false };
        value.Log.AddNotice(
            value.Position,
            "api_socket",
            $"{value.Path} mounts the Docker socket of the node. Unlike Compose, Gantry does not copy your registry passwords into the container.",
            "If it pulls private images, mount a config.json as a secret and set DOCKER_CONFIG."
        );
    }

    /// <summary>Parses <c>PATH[:size=64m,mode=1777,…]</c>.</summary>
    public static void ReadTmpfs(ServiceDeclaration service, YamlValue value)
    {
        foreach (var item in value.ReadItems())
        {
            if (item.ReadNonEmptyString() is not { } text)
                continue;
            var colon = text.IndexOf(':');
            if (ReadContainerPath(item, colon < 0 ? text : text[..colon]) is { } target)
                service.Mounts.Add(
                    (CreateTmpfsMount(item, target, colon < 0 ? "" : text[(colon + 1)..]), item.Position)
                );
        }
    }

    private static void ReadSection(MountDeclaration mount, YamlValue value, ComposeKeyTable<MountDeclaration> table)
    {
        mount.Sections.Add(value);
        table.Read(value, mount);
    }

    // The only size that may not be a fractional number (compose-spec.json): 0.5 would be half a byte where 0.5g was
    // meant.
    private static long ReadSize(YamlValue value)
    {
        if (value.Node is not YamlNode.Scalar { Kind: ScalarKind.Float })
            return value.ReadByteSize() ?? 0;
        value.ReportError(
            "bad_size",
            $"{value.Path} must be a whole number of bytes, or a size with a unit, but it is {value.Shown}.",
            "For example 512m or 2gb."
        );
        return 0;
    }

    private static string? ReadSubpath(YamlValue value)
    {
        var path = value.ReadOptionalString();
        if (path?.Split('/').Contains("..") is true)
            value.ReportError(
                "bad_volume",
                $"{value.Path} must not contain `..`, but it is {value.Shown}.",
                "Use a path inside the volume or image."
            );
        return path;
    }

    private static string? ReadType(YamlValue value)
    {
        if (value.Node is YamlNode.Scalar { Text: "npipe" or "cluster" })
            value.ReportError(
                "unsupported_value",
                $"{value.Path} is {value.Shown}: this type is only available on Windows (npipe) or in Swarm (cluster).",
                "Use volume, bind, tmpfs or image."
            );
        else if (value.TryChoice(Types, out var type))
            return type;
        return null;
    }

    /// <summary>
    /// Parses permission bits; returns 0, with a problem, if they are invalid. A text is octal, and so is a number with
    /// a leading 0. Any other number is decimal, as in YAML. source: compose-go types/types.go
    /// </summary>
    public static int ReadMode(YamlValue value)
    {
        if (
            value.Node is YamlNode.Scalar { Kind: ScalarKind.Integer, Text: [>= '1' and <= '9', ..] tens }
            && NumberParser.TryInteger(tens, out var bits)
            && bits <= NumberParser.MaxMode
        )
        {
            if (NumberParser.TryMode(tens, out _))
                value.Log.Warn(
                    value.Position,
                    "decimal_mode",
                    $"{value.Path}: YAML reads {tens} as a decimal number, which results in the file mode {NumberParser.FormatMode((int)bits)}.",
                    $"Write 0{tens} if you mean {tens} as an octal file mode."
                );
            return (int)bits;
        }

        if (value.Node is YamlNode.Scalar scalar && NumberParser.TryMode(scalar.Text, out var mode))
            return mode;
        value.ReportError(
            "bad_mode",
            $"{value.Path} must be an octal file mode, but it is {value.Shown}.",
            "For example 01777."
        );
        return 0;
    }

    private static Mount? ToMount(
        DeclaredStackResources scope,
        YamlValue item,
        YamlNode.Mapping map,
        MountDeclaration declaration
    )
    {
        foreach (var key in new[] { "type", "target" })
        {
            if (map[key] is null or { IsNull: true })
                item.ReportError("bad_volume", $"{item.Path} has no {key}.");
        }

        if (
            declaration.Type is null
            || declaration.Target is null
            || ReadContainerPath(item, declaration.Target) is not { } target
        )
            return null;

        foreach (var section in declaration.Sections)
        {
            var owner = section.Path[(section.Path.LastIndexOf('.') + 1)..];
            if ((declaration.Type, owner) is ("volume", "bind"))
                CheckBindOfVolume(section, declaration.Source);
            else if (owner != declaration.Type)
                section.ReportError(
                    "no_effect",
                    $"{section.Path} has no effect on a mount of type {declaration.Type}.",
                    "Remove it, or change the type."
                );
        }

        return declaration.Type switch
        {
            "bind" => BindMount(scope, item, declaration, target),
            "tmpfs" => CreateTmpfsMount(item, declaration, target),
            "image" => MapImageMount(item, declaration, target),
            _ => CreateVolumeMount(scope, item, declaration, target),
        };
    }

    private static Mount? MapImageMount(YamlValue item, MountDeclaration declaration, string target)
    {
        if (declaration.Source is null)
            item.ReportError(
                "bad_volume",
                $"{item.Path} is an image mount without a source.",
                "Add `source:` with the name of the image."
            );
        else if (
            ContainerSettingParser.ParseImage(item.ReadMembers().First(member => member.Entry.Key == "source").Value) is
            { } image
        )
            return new Mount(MountType.Image, image, target, declaration.ReadOnly) { Subpath = declaration.Subpath };
        return null;
    }

    // The short form of a named volume may have an SELinux label, which arrives as a member of `bind`.
    private static void CheckBindOfVolume(YamlValue section, string? source)
    {
        foreach (var (entry, value) in GetSpecifiedMembers(section))
        {
            if (entry.Key is not "selinux")
                value.ReportError(
                    "no_effect",
                    $"{value.Path} has no effect on a mount of type volume.",
                    "Remove it, or change the type."
                );
            else if (source is null)
                value.ReportError(
                    "no_effect",
                    $"{value.Path} has no effect: Docker does not set SELinux labels on anonymous volumes.",
                    "Add `source:` with a volume name, or remove the label."
                );
        }
    }

    private static IEnumerable<(YamlMappingEntry Entry, YamlValue Value)> GetSpecifiedMembers(YamlValue section) =>
        section.Node is YamlNode.Mapping ? section.ReadMembers().Where(m => !m.Entry.Value.IsNull) : [];

    private static Mount? BindMount(
        DeclaredStackResources scope,
        YamlValue item,
        MountDeclaration declaration,
        string target
    )
    {
        if (declaration.Source is not { } source)
        {
            item.ReportError(
                "bad_volume",
                $"{item.Path} is a bind mount without a source.",
                "Add `source:` with the path on the host."
            );
            return null;
        }

        if (declaration is { SeLinux: not null, CreateHostPath: false })
        {
            // The engine accepts a label only in the short form, which also creates a missing path.
            var label = declaration.Sections.SelectMany(GetSpecifiedMembers).First(m => m.Entry.Key is "selinux").Value;
            label.ReportError(
                "no_effect",
                $"{label.Path} cannot be used with `create_host_path: false`, because Docker always creates a missing host path when it sets an SELinux label.",
                "Remove one of them."
            );
        }

        if (declaration is { SeLinux: not null, Recursive: not null })
            item.ReportError(
                "conflict",
                $"{item.Path} has both bind.selinux and bind.recursive, but Docker supports only one of them per mount.",
                "Remove one of them."
            );

        SwarmTemplateValidator.Check(source, item);
        source = ClientPathRules.MakeRelative(source, target, scope.Bundle);
        if (declaration.CreateHostPath)
            ClientPathRules.WarnIfInProject(
                item,
                source,
                scope.Bundle,
                "Write a relative path to send it. If the nodes have it, set `bind.create_host_path: false`."
            );
        var projectPath = FindProjectPath(source, declaration);
        return ResolveHostPath(scope, item, source, projectPath) is { } path
            ? new Mount(MountType.Bind, path, target, declaration.ReadOnly)
            {
                ProjectPath = projectPath,
                CreateHostPath = declaration.CreateHostPath,
                Propagation = declaration.Propagation,
                SeLinux = declaration.SeLinux,
                Recursive = declaration.Recursive,
            }
            : null;
    }

    // A template names another folder for each task, and the two options are about the mounts of the node.
    private static string? FindProjectPath(string source, MountDeclaration declaration) =>
        source is ['/' or '~', ..]
        || source.Contains('\\')
        || PathNormalizer.IsWindowsPath(source)
        || source.Contains("{{", StringComparison.Ordinal)
        || declaration is not { Propagation: null or "private" or "rprivate", Recursive: null }
            ? null
            : ProjectPath.Normalize(PathNormalizer.Clean(source));

    private static string? ResolveHostPath(
        DeclaredStackResources scope,
        YamlValue item,
        string source,
        string? projectPath
    )
    {
        if (projectPath is not null && PathNormalizer.IsWindowsPath(scope.Bundle.ProjectDirectory))
            return projectPath;

        var path = source.Contains('\\')
            ? null
            : PathNormalizer.Resolve(
                source,
                scope.Bundle.ProjectDirectory,
                scope.Bundle.Variables.GetValueOrDefault("HOME")
            );
        if (path is not null && projectPath is null && !source.StartsWith('/'))
            item.Log.AddNotice(
                item.Position,
                "relative_bind",
                $"{item.Path}: {ComposeProblemCollector.Quote(source)} is not copied to the nodes. Each task mounts {path} of its own node, which may be missing or empty.",
                "Use a path in the project, without templates and mount propagation. Or put the files on the nodes and write the absolute path."
            );
        if (path is not null)
            return path;

        var reason =
            source.Contains('\\') ? "it is a Windows path"
            : PathNormalizer.IsWindowsPath(scope.Bundle.ProjectDirectory) ? "nodes cannot mount a folder on Windows"
            : source.StartsWith('~') ? "HOME is not set"
            : "the project directory is unknown";
        item.ReportError(
            "bad_volume",
            $"{item.Path}: cannot resolve {ComposeProblemCollector.Quote(source)}: {reason}.",
            "Use an absolute path."
        );
        return null;
    }

    private static Mount? CreateVolumeMount(
        DeclaredStackResources scope,
        YamlValue item,
        MountDeclaration declaration,
        string target
    )
    {
        var mount = new Mount(MountType.Volume, null, target, declaration.ReadOnly)
        {
            NoCopy = declaration.NoCopy,
            Propagation = declaration.Propagation,
            SeLinux = declaration.SeLinux,
            Subpath = declaration.Subpath,
        };
        if (declaration.Source is not { } key)
        {
            item.Log.AddNotice(
                item.Position,
                "anonymous_volume",
                $"{item.Path} is an anonymous volume: each replica gets its own, and stays on the node that has it. For jobs and in temporary folders, every task starts with an empty one.",
                $"To name the volume, use `NAME:{target}` and declare it at the top level. If the data is not needed, use a tmpfs."
            );
            return declaration.Labels is { } labels ? mount with { Labels = LabelMapper.Read(labels) } : mount;
        }

        if (declaration.Labels is { } unused)
            unused.Log.Warn(
                unused.Position,
                "no_effect",
                $"{unused.Path} has no effect on a named volume.",
                "Set `labels:` on the volume under the top-level `volumes:`."
            );
        if (declaration is { SeLinux: not null, Subpath: not null })
            item.ReportError(
                "conflict",
                $"{item.Path} has both volume.subpath and an SELinux label, but Docker supports only one of them per mount.",
                "Remove one of them."
            );
        if (SwarmTemplateValidator.RejectTemplate(key, item))
            return null;
        if (scope.Volumes.TryGetValue(key, out var volume))
            return mount with { Source = volume.Name };

        var suggestion = SpellingAdvisor.FindNearest(key, scope.Volumes.Keys);
        item.ReportError(
            "undefined_volume",
            $"{item.Path} refers to the volume {ComposeProblemCollector.Quote(key)}, which is not declared.",
            suggestion is not null ? $"Did you mean `{suggestion}`?"
                : key.Contains('/') ? $"For a path on the host, use ./{key}."
                : $"Declare it at the top level: `volumes: {{{key}: }}`."
        );
        return null;
    }

    private static Mount? CreateTmpfsMount(YamlValue item, MountDeclaration declaration, string target)
    {
        if (declaration.Source is null)
            return new Mount(MountType.Tmpfs, null, target, declaration.ReadOnly)
            {
                SizeBytes = declaration.SizeBytes,
                Mode = declaration.Mode,
            };
        item.ReportError(
            "no_effect",
            $"{item.Path} is a tmpfs mount, so its source has no effect.",
            "Remove `source:`."
        );
        return null;
    }

    private static Mount CreateTmpfsMount(YamlValue item, string target, string options)
    {
        var mount = new Mount(MountType.Tmpfs, null, target);
        var others = new List<string>();
        foreach (var option in options.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            // In the model 0 means "not set"; for mount(8) it means no limit and no permissions.
            var mode = 0;
            if (
                option.StartsWith("size=", StringComparison.Ordinal)
                && ByteSizeParser.Parse(option["size=".Length..]) is > 0 and var size
            )
                mount = mount with { SizeBytes = size };
            else if (
                option.StartsWith("mode=", StringComparison.Ordinal)
                && !NumberParser.TryMode(option["mode=".Length..], out mode)
            )
                item.ReportError(
                    "bad_mode",
                    $"{item.Path} has a mode that is not octal: {ComposeProblemCollector.Quote(option)}.",
                    "For example mode=1777."
                );
            else if (mode > 0)
                mount = mount with { Mode = mode };
            else
                others.Add(option);
        }

        return others.Count == 0 ? mount : mount with { TmpfsOptions = string.Join(',', others) };
    }

    private static string? ReadContainerPath(YamlValue item, string path)
    {
        var cleaned = PathNormalizer.Clean(path);
        if (path.StartsWith('/') && cleaned.Length > 1)
            return cleaned;
        if (path.StartsWith('/'))
            item.ReportError(
                "bad_volume",
                $"{item.Path} cannot be mounted at the root directory of the container.",
                "Use a directory such as /data."
            );
        else
            item.ReportError(
                "bad_volume",
                $"{item.Path}: the container path must be absolute, but it is {ComposeProblemCollector.Quote(path)}.",
                path.Contains('=', StringComparison.Ordinal)
                    ? "In an inline list, quote strings that contain a comma."
                    : $"Start it with a slash: /{path.TrimStart('.', '/')}"
            );
        return null;
    }
}
