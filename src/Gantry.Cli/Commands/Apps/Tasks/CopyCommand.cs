using System.CommandLine;
using System.Formats.Tar;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Host.Files;
using Gantry.Wire;

namespace Gantry.Cli.Commands.Apps.Tasks;

/// <summary><c>gantry cp</c>, with the rules for paths of https://docs.docker.com/reference/cli/docker/container/cp</summary>
internal static class CopyCommand
{
    private const string Archive = "-";
    private const int BufferBytes = 256 << 10;

    public static Command Create(SharedArguments shared)
    {
        var command = new Command("cp", "Copy files to or from a running container");
        var source = command.AddArgument(
            "SOURCE",
            "SERVICE:PATH, TASK:PATH or a local path. FOLDER/. is the content of a folder; - reads a tar archive"
        );
        var destination = command.AddArgument(
            "DESTINATION",
            "A local path, SERVICE:PATH or TASK:PATH. An existing folder gets the copy inside it; - writes a tar archive"
        );
        return command
            .With(shared.Common.Project.Name)
            .WithAction(shared, async (context, ct) =>
            {
                var (from, to) = (context.Get(source), context.Get(destination));
                try
                {
                    await (
                        (FindRemote(from), FindRemote(to)) switch
                        {
                            (var (subject, path), null) => DownloadAsync(context, subject, path, to, ct),
                            (null, var (subject, path)) => UploadAsync(context, from, subject, path, ct),
                            _ => throw CliException.CreateUsageError(
                                "Exactly one of the two paths must be in a container.",
                                "For example: gantry cp shop_web:/etc/nginx/nginx.conf ."
                            ),
                        }
                    );
                    return ExitCode.Ok;
                }
                catch (Exception ex)
                    when (TaskTunnel.IsDisconnect(ex)
                        || ex is IOException or InvalidDataException or UnauthorizedAccessException
                    )
                {
                    throw new CliException(
                        ExitCode.Error,
                        $"Cannot copy {from} to {to}: {ex.Message}",
                        "The copy may be incomplete.",
                        ex
                    );
                }
            });
    }

    // A local path with a colon must be absolute, or begin with a dot.
    private static (string Subject, string Path)? FindRemote(string text) =>
        !Path.IsPathRooted(text) && text.Split(':', 2) is [[not '.', ..] subject, [_, ..] path]
            ? (subject, $"/{path.TrimStart('/')}")
            : null;

    private static bool IsContent(string path) => Path.GetFileName(path) is "." or ".." || path == "/";

    private static async Task DownloadAsync(
        CommandContext context,
        string subject,
        string path,
        string to,
        CancellationToken ct
    )
    {
        (context, subject) = await new ProjectLocator(context, isChange: false).QualifyAsync(subject, ct);
        var task = await ExecCommand.ResolveTaskAsync(context, subject, isOfTask: false, ct);
        using var tunnel = await TaskTunnel.OpenAsync(
            context.Api,
            TaskApi.Download.Bind(task).WithQuery("path", path),
            ct
        );
        await tunnel.ReadStatusAsync(ct);
        var archive = new ChunkedStreamReader(tunnel.Stream);
        if (to == Archive)
        {
            await archive.CopyToAsync(context.Environment.OutBytes, ct);
            return;
        }

        await using var reader = new TarReader(archive, leaveOpen: true);
        var first = await reader.GetNextEntryAsync(copyData: false, ct)
            ?? throw new InvalidDataException("The archive is empty.");
        var target = SymbolicLinkResolver.Resolve(Path.GetFullPath(to, context.Environment.WorkingDirectory));
        if (Directory.Exists(target))
            target = IsContent(path) ? target : Path.Join(target, Path.GetFileName(path.TrimEnd('/')));
        else if (
            !Directory.Exists(Path.GetDirectoryName(target))
            || (Path.EndsInDirectorySeparator(to) && first.EntryType != TarEntryType.Directory)
        )
            throw new CliException(ExitCode.NotFound, $"The folder for {to} does not exist.");
        await new TarExtractor(target).ExtractAsync(reader, first, ct);
        await archive.CopyToAsync(Stream.Null, ct);
    }

    private static async Task UploadAsync(
        CommandContext context,
        string from,
        string subject,
        string path,
        CancellationToken ct
    )
    {
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(from, context.Environment.WorkingDirectory));
        if (from != Archive && !Path.Exists(full))
            throw new CliException(ExitCode.NotFound, $"{from} does not exist.");
        (_, subject) = await new ProjectLocator(context, isChange: true).QualifyAsync(subject, ct);
        var task = await ExecCommand.ResolveTaskAsync(context, subject, isOfTask: false, ct);
        using var tunnel = await TaskTunnel.OpenAsync(
            context.Api,
            TaskApi.Upload.Bind(task).WithQuery("path", path),
            ct
        );
        var isFolder = (await tunnel.ReadStatusAsync(ct)).IsFolder;
        if (!isFolder && (from == Archive || IsContent(path) || (path.EndsWith('/') && !Directory.Exists(full))))
            throw new CliException(ExitCode.NotFound, $"{path} is not a folder in {subject}.");

        var blocks = new ChunkedStreamWriter(tunnel.Stream);
        var name =
            !isFolder ? Path.GetFileName(path.TrimEnd('/'))
            : IsContent(from) ? ""
            : Path.GetFileName(full);
        await (
            from == Archive ? context.Environment.In.CopyToAsync(blocks, ct) : WriteArchiveAsync(full, name, blocks, ct)
        );
        await blocks.EndAsync(ct);
        await tunnel.ReadStatusAsync(ct);
    }

    /// <param name="name">Empty for the content of a folder: an entry for the folder would change the owner of the target.</param>
    private static async Task WriteArchiveAsync(string path, string name, Stream output, CancellationToken ct)
    {
        var buffered = new BufferedStream(output, BufferBytes);
        await using (var writer = new TarWriter(buffered, leaveOpen: true))
            await WriteAsync(writer, Directory.Exists(path) ? new DirectoryInfo(path) : new FileInfo(path), name, ct);

        // The end of an archive, which the writer leaves out if it has no entries.
        await buffered.WriteAsync(new byte[1024], ct);
        await buffered.FlushAsync(ct);
    }

    private static async Task WriteAsync(TarWriter writer, FileSystemInfo source, string name, CancellationToken ct)
    {
        var link = name == "" ? null : source.LinkTarget;
        if (link is null && source is DirectoryInfo folder)
        {
            if (name != "")
                await writer.WriteEntryAsync(CreateEntry(TarEntryType.Directory, source, name), ct);
            foreach (var child in folder.EnumerateFileSystemInfos())
                await WriteAsync(writer, child, $"{name}/{child.Name}".TrimStart('/'), ct);
        }
        else if (link is not null)
        {
            await writer.WriteEntryAsync(new PaxTarEntry(TarEntryType.SymbolicLink, name) { LinkName = link }, ct);
        }
        else if (OperatingSystem.IsWindows() || UnixFileSystem.FindType(source.FullName) == FileEntryType.File)
        {
            var entry = CreateEntry(TarEntryType.RegularFile, source, name);
            await using var content = entry.DataStream = File.OpenRead(source.FullName);
            await writer.WriteEntryAsync(entry, ct);
        }
    }

    private static PaxTarEntry CreateEntry(TarEntryType type, FileSystemInfo source, string name) =>
        new(type, name)
        {
            Mode = OperatingSystem.IsWindows() ? (UnixFileMode)0b111_101_101 : source.UnixFileMode,
            ModificationTime = source.LastWriteTimeUtc,
        };
}
