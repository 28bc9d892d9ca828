using System.Formats.Tar;
using Gantry.Host.Files;
using Gantry.Model.Sources;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>
/// Writes the files of a commit and of its submodules into a folder. git only exports them, so nothing of the repository
/// is ever taken for git's own configuration.
/// </summary>
/// <param name="checkHost">Throws <see cref="GitException"/> if a submodule may not be fetched.</param>
internal sealed class GitCheckout(GitClient git, Action<GitUrl> checkHost)
{
    private const int MaxFiles = 100_000;
    private const int MaxSubmodules = 20;
    private const string SubmoduleMode = "160000";

    private int _submodules;
    private long _bytes;

    /// <summary>The folder with the files. It is deleted with the client.</summary>
    public string Root => git.Folder.GetPath("files");

    /// <exception cref="GitException">The commit cannot be fetched, or exceeds a limit.</exception>
    public async Task<GitCommit> WriteAsync(GitUrl url, string reference, CancellationToken ct)
    {
        var repository = await git.FetchAsync(url, reference, ct);
        var lines = (
            await git.ReadAsync(repository, ["log", "-1", "--format=%H%n%<(200,trunc)%s", "FETCH_HEAD"], ct)
        ).Split('\n');
        await ExportAsync(repository, url, Root, ct);
        return new GitCommit(lines[0], string.Concat(lines[1].Trim().Where(c => !char.IsControl(c))));
    }

    private async Task ExportAsync(string repository, GitUrl url, string folder, CancellationToken ct)
    {
        var archive = git.Folder.GetPath("archive.tar");
        await git.ReadAsync(repository, ["archive", "--prefix=root/", $"--output={archive}", "FETCH_HEAD^{tree}"], ct);
        if ((_bytes += new FileInfo(archive).Length) > GitClient.MaxBytes)
            throw git.CreateTooLargeError();
        try
        {
            await using var reader = new TarReader(File.OpenRead(archive));
            if (await reader.GetNextEntryAsync(copyData: false, ct) is { } first)
                await new TarExtractor(folder) { MaxEntries = MaxFiles }.ExtractAsync(reader, first, ct);
        }
        catch (Exception ex) when (ex is InvalidDataException or PathTooLongException or ArgumentException)
        {
            throw new GitException($"Cannot check out {url}: {ex.Message}") { IsPermanent = true };
        }

        if (File.Exists(Path.Combine(folder, ".gitmodules")))
            await ExportSubmodulesAsync(repository, url, folder, ct);
        Directory.Delete(repository, recursive: true);
    }

    private async Task ExportSubmodulesAsync(string repository, GitUrl url, string folder, CancellationToken ct)
    {
        // Each entry is "MODE TYPE HASH\tPATH".
        var links = (await git.ReadAsync(repository, ["ls-tree", "-r", "-z", "FETCH_HEAD"], ct))
            .Split('\0')
            .Where(entry => entry.StartsWith(SubmoduleMode, StringComparison.Ordinal))
            .Select(entry => entry.Split([' ', '\t'], 4))
            .ToList();
        if (links.Count == 0)
            return;

        // Each setting is "submodule.NAME.KEY\nVALUE".
        var settings = (
            await git.ReadAsync(
                repository,
                ["config", "--no-includes", "--blob=FETCH_HEAD:.gitmodules", "--list", "-z"],
                ct
            )
        )
            .Split('\0')
            .Select(setting => setting.Split('\n', 2))
            .ToLookup(setting => setting[0], setting => setting[^1]);
        foreach (var (commit, path) in links.Select(link => (link[2], link[3])))
        {
            var name = settings.FirstOrDefault(key =>
                key.Key.EndsWith(".path", StringComparison.Ordinal) && key.Contains(path)
            );
            var address = settings[$"{name?.Key[..^".path".Length]}.url"].Select(url.TryResolve).LastOrDefault()
                ?? throw new GitException($"The submodule {path} has no HTTPS or SSH URL in .gitmodules.")
                {
                    IsPermanent = true,
                };
            if (++_submodules > MaxSubmodules)
                throw new GitException($"{url} has more than {MaxSubmodules} submodules.") { IsPermanent = true };
            checkHost(address);

            // The archive of its parent has it as an empty folder.
            await ExportAsync(await git.FetchAsync(address, commit, ct), address, Path.Combine(folder, path), ct);
        }
    }
}
