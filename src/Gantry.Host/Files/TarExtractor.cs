using System.Formats.Tar;

namespace Gantry.Host.Files;

/// <summary>
/// Extracts an untrusted archive of one file or folder. It writes only into folders that the archive itself has named,
/// and never through a link. Owners, special mode bits, devices and pipes are left out.
/// </summary>
/// <param name="destination">The path that the first entry gets.</param>
public sealed class TarExtractor(string destination)
{
    private const UnixFileMode PermissionBits = (UnixFileMode)0b111_111_111;
    private const UnixFileMode OwnerBits = (UnixFileMode)0b111_000_000;

    private readonly HashSet<string> _folders = [];
    private readonly HashSet<string> _files = [];

    /// <summary>The limit for the number of files and folders.</summary>
    public int MaxEntries { get; init; } = int.MaxValue;

    /// <param name="first">The entry that the caller has read last.</param>
    /// <exception cref="InvalidDataException">An entry would lie elsewhere, or there are too many.</exception>
    /// <exception cref="IOException">A file cannot be written, or would replace a folder.</exception>
    public async Task ExtractAsync(TarReader reader, TarEntry first, CancellationToken ct)
    {
        var root = first.Name.TrimEnd('/');
        await WriteAsync(first, destination, root, ct);
        for (var count = 1; await reader.GetNextEntryAsync(copyData: false, ct) is { } entry; count++)
        {
            if (count == MaxEntries)
                throw new InvalidDataException($"It has more than {MaxEntries} files.");
            await WriteAsync(entry, GetPath(entry.Name, root), root, ct);
        }
    }

    private string GetPath(string name, string root)
    {
        var parts = name.StartsWith($"{root}/", StringComparison.Ordinal)
            ? name[(root.Length + 1)..].TrimEnd('/').Split('/')
            : [""];
        var path = Path.Join([destination, .. parts]);
        var isPlain = parts.All(part =>
            part is not ("" or "." or "..") && part.IndexOfAny(Path.GetInvalidFileNameChars()) < 0
        );
        return isPlain && _folders.Contains(Path.Join([destination, .. parts[..^1]]))
            ? path
            : throw new InvalidDataException($"'{name}' is not in one of the folders before it.");
    }

    private async Task WriteAsync(TarEntry entry, string path, string root, CancellationToken ct)
    {
        var existing = new FileInfo(path);
        var isFolder = existing.LinkTarget is null && Directory.Exists(path);
        if (entry.EntryType == TarEntryType.Directory)
        {
            if (!isFolder)
                CreateFolder(path, entry.Mode);
            _folders.Add(path);
            return;
        }

        if (isFolder)
            throw new IOException($"{path} is a folder, and is not replaced with a file.");
        if (entry.EntryType == TarEntryType.SymbolicLink)
        {
            _files.Remove(path);
            existing.Delete();
            existing.CreateAsSymbolicLink(entry.LinkName);
        }
        else if (entry.EntryType == TarEntryType.HardLink)
        {
            await using var original =
                GetPath(entry.LinkName, root) is var source && _files.Contains(source)
                    ? File.OpenRead(source)
                    : throw new InvalidDataException($"'{entry.Name}' links to no file before it.");
            await WriteFileAsync(entry, original, path, ct);
        }
        else if (entry.EntryType is TarEntryType.RegularFile or TarEntryType.V7RegularFile)
        {
            await WriteFileAsync(entry, entry.DataStream ?? Stream.Null, path, ct);
        }
    }

    private static void CreateFolder(string path, UnixFileMode mode)
    {
        if (Path.Exists(path) || new FileInfo(path).LinkTarget is not null)
            throw new IOException($"{path} is a file or a link, and is not replaced with a folder.");
        Directory.CreateDirectory(path);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(path, (mode & PermissionBits) | OwnerBits);
    }

    // The rename replaces a link instead of following it, and keeps the old file if the transfer breaks.
    private async Task WriteFileAsync(TarEntry entry, Stream content, string path, CancellationToken ct)
    {
        var partial = Path.Join(Path.GetDirectoryName(path), $".{Path.GetRandomFileName()}");
        try
        {
            await using (var file = new FileStream(partial, FileMode.CreateNew, FileAccess.Write))
            {
                if (!OperatingSystem.IsWindows())
                    File.SetUnixFileMode(file.SafeFileHandle, entry.Mode & PermissionBits);
                await content.CopyToAsync(file, ct);
                if (file.Length < entry.Length)
                    throw new EndOfStreamException($"The archive ends within '{entry.Name}'.");
            }

            File.SetLastWriteTimeUtc(partial, entry.ModificationTime.UtcDateTime);
            File.Move(partial, path, overwrite: true);
            _files.Add(path);
        }
        catch when (File.Exists(partial))
        {
            File.Delete(partial);
            throw;
        }
    }
}
