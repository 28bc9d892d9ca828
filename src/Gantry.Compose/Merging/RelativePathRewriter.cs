using Gantry.Compose.LongForms;
using Gantry.Compose.Mapping;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Merging;

/// <summary>
/// Rewrites the paths in a file of another folder, which are relative to that folder, as soon as it is read, so that
/// later stages only handle paths relative to the project folder.
/// </summary>
internal static class RelativePathRewriter
{
    /// <param name="document">The document, already normalized to the long syntax.</param>
    /// <param name="folder">The folder to which its paths refer, relative to the project folder.</param>
    public static YamlNode.Mapping FromProject(YamlNode.Mapping document, string folder)
    {
        if (folder == ".")
            return document;
        document = RebaseSection(document, "services", service =>
        {
            service = RebaseItems(service, "env_file", f => RebaseMember(f, "path", folder));
            service = RebaseItems(service, "label_file", f => Rebase(f, folder));
            service = service.Find("build") is { Value: YamlNode.Mapping build } entry
                ? service.With("build", entry.KeyPosition, RebaseBuild(build, folder))
                : service;
            return RebaseItems(service, "volumes", m => IsBind(m) ? RebaseMember(m, "source", folder) : m);
        });
        document = RebaseSection(document, "secrets", s => (YamlNode.Mapping)RebaseMember(s, "file", folder));
        document = RebaseSection(document, "configs", c => (YamlNode.Mapping)RebaseMember(c, "file", folder));
        return RebaseSection(document, "volumes", volume =>
            volume.Find("driver_opts") is { Value: YamlNode.Mapping options } entry && IsBindOption(options)
                ? volume.With("driver_opts", entry.KeyPosition, RebaseMember(options, "device", folder))
                : volume
        );
    }

    // source: compose-go paths/resolve.go; in a build, `dockerfile` is relative to its context.
    private static YamlNode.Mapping RebaseBuild(YamlNode.Mapping build, string folder)
    {
        if (build.Find("context") is { } context)
            build = build.With("context", context.KeyPosition, RebaseContext(context.Value, folder));
        if (build.Find("additional_contexts") is { Value: YamlNode.Mapping contexts } additional)
            build = build.With(
                "additional_contexts",
                additional.KeyPosition,
                contexts with
                {
                    Entries = [.. contexts.Entries.Select(e => e with { Value = RebaseContext(e.Value, folder) })],
                }
            );
        if (build.Find("ssh") is { Value: YamlNode.Mapping keys } ssh)
            build = build.With(
                "ssh",
                ssh.KeyPosition,
                keys with
                {
                    Entries = [.. keys.Entries.Select(e => e with { Value = Rebase(e.Value, folder) })],
                }
            );
        return RebaseItems(build, "ssh", k => RebaseSshKey(k, folder));
    }

    private static YamlNode RebaseContext(YamlNode node, string folder) =>
        node is YamlNode.Scalar { Text: var text }
        && (RemoteComposePathDetector.Is(text) || BuildSpec.GetContextService(text) is not null)
            ? node
            : Rebase(node, folder);

    // ID=PATH; without a path it refers to the SSH agent.
    private static YamlNode RebaseSshKey(YamlNode node, string folder) =>
        node is YamlNode.Scalar { Text: var text } scalar
        && text.IndexOf('=') is > 0 and var sign
        && Rebase(scalar with { Text = text[(sign + 1)..] }, folder) is YamlNode.Scalar path
            ? scalar with
            {
                Text = text[..(sign + 1)] + path.Text,
            }
            : node;

    private static YamlNode.Mapping RebaseSection(
        YamlNode.Mapping document,
        string section,
        Func<YamlNode.Mapping, YamlNode.Mapping> move
    ) =>
        document.Find(section) is { Value: YamlNode.Mapping members } entry
            ? document.With(
                section,
                entry.KeyPosition,
                members with
                {
                    Entries =
                    [
                        .. members.Entries.Select(e =>
                            e.Value is YamlNode.Mapping map ? e with { Value = move(map) } : e
                        ),
                    ],
                }
            )
            : document;

    private static YamlNode.Mapping RebaseItems(YamlNode.Mapping service, string key, Func<YamlNode, YamlNode> move) =>
        service.Find(key) is { Value: YamlNode.Sequence list } entry
            ? service.With(key, entry.KeyPosition, list with { Items = [.. list.Items.Select(move)] })
            : service;

    private static bool IsBind(YamlNode mount) =>
        mount is YamlNode.Mapping map && map["type"] is YamlNode.Scalar { Text: "bind" };

    private static bool IsBindOption(YamlNode.Mapping options) =>
        options["o"] is YamlNode.Scalar { Text: var text } && VolumeSpecMapper.IsBind(text);

    private static YamlNode RebaseMember(YamlNode node, string key, string folder) =>
        node is YamlNode.Mapping map && map.Find(key) is { } entry
            ? map.With(key, entry.KeyPosition, Rebase(entry.Value, folder))
            : node;

    private static YamlNode Rebase(YamlNode node, string folder)
    {
        // A variable that is not replaced may contain an absolute path.
        if (
            node is not YamlNode.Scalar { Text: { Length: > 0 } path } scalar
            || path.StartsWith('/')
            || PathNormalizer.IsWindowsPath(path)
            || path.StartsWith('$')
            || path.StartsWith('~')
            || path.Contains('\\')
        )
            return node;
        var moved = PathNormalizer.Join(folder, path);
        return scalar with
        {
            Text =
                moved.Length == 0 ? "."
                : VolumeNormalizer.IsHostPath(moved) ? moved
                : "./" + moved,
        };
    }
}
