using System.Text.RegularExpressions;
using Gantry.Cli.Output;

namespace Gantry.Cli.Commands.Observe.Monitoring;

/// <summary>The files of the monitor stack in a directory of the user. They are generated once, and then belong to the user.</summary>
/// <param name="registry">The mirror to pull from; null for the images' own registries.</param>
internal sealed partial class MonitorFiles(string folder, string? registry)
{
    private const string ResourcePrefix = "monitor/";
    private const string ComposeFile = "compose.yaml";
    private const string RevisionFile = ".revision";

    private static readonly List<string> Names =
    [
        .. typeof(MonitorFiles)
            .Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith(ResourcePrefix, StringComparison.Ordinal))
            .Select(name => name[ResourcePrefix.Length..]),
    ];

    public string Folder => folder;

    private List<string> Missing => Names.FindAll(name => !File.Exists(Path.Combine(folder, name)));

    private bool Exist => File.Exists(Path.Combine(folder, ComposeFile));

    /// <summary>Returns the compose file that is there, or else the one that would be written.</summary>
    /// <exception cref="CliException">The existing file does not use the mirror.</exception>
    public string ReadComposeFile()
    {
        var text = Exist ? File.ReadAllText(Path.Combine(folder, ComposeFile)) : ReadTemplate(ComposeFile);
        if (registry?.TrimEnd('/') is not { } mirror)
            return text;
        if (!MirrorRegex().IsMatch(mirror))
            throw CliException.CreateUsageError(
                $"--registry {mirror}: must be a host, optionally with a port and a path."
            );
        if (!Exist)
            return ImageRegex().Replace(text, image => $"image: {mirror}/{image.Groups["path"]}");
        return text.Contains($"image: {mirror}/", StringComparison.Ordinal)
            ? text
            : throw CliException.CreateUsageError(
                $"--registry cannot be applied, because {Path.Combine(folder, ComposeFile)} exists and is kept.",
                "Change the images in that file, or delete it to have it written again."
            );
    }

    /// <summary>Writes the files that are missing.</summary>
    /// <param name="managers">The URLs of the managers.</param>
    /// <exception cref="CliException">A file cannot be written.</exception>
    public (int Written, int Kept) Write(IReadOnlyList<string> managers)
    {
        var (compose, missing) = (ReadComposeFile(), Missing);
        foreach (var name in missing)
            WriteFile(name, name == ComposeFile ? compose : InsertManagers(ReadTemplate(name), managers));
        return (missing.Count, Names.Count - missing.Count);
    }

    /// <summary>Records the revision of the stack that was deployed from these files.</summary>
    public void RecordDeploy(int revision) => WriteFile(RevisionFile, $"{revision}\n");

    /// <returns>Why these files may lack changes that the deployed revision has; null if they cannot.</returns>
    public string? FindGap(int deployedRevision)
    {
        if (Missing is [var first, ..])
            return $"{Path.Combine(folder, first)} is missing";
        var record = Path.Combine(folder, RevisionFile);
        return File.Exists(record) && File.ReadAllText(record).Trim() == $"{deployedRevision}"
            ? null
            : $"its revision {deployedRevision} was not deployed from {folder}";
    }

    private void WriteFile(string name, string text)
    {
        try
        {
            var path = Path.Combine(folder, name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                ExitCode.Error,
                $"Cannot write to {folder}: {ex.Message}",
                "Choose another --dir.",
                ex
            );
        }
    }

    private static string InsertManagers(string text, IReadOnlyList<string> managers) =>
        ManagerLineRegex()
            .Replace(text, line =>
                string.Join(
                    '\n',
                    managers.Select(url => line.Value.Replace("https://MANAGER", url, StringComparison.Ordinal))
                )
            );

    private static string ReadTemplate(string name)
    {
        using var reader = new StreamReader(
            typeof(MonitorFiles).Assembly.GetManifestResourceStream(ResourcePrefix + name)!
        );
        return reader.ReadToEnd();
    }

    [GeneratedRegex(@"image: (?:[\w-]+(?:\.[\w-]+)+/)?(?<path>\S+)")]
    private static partial Regex ImageRegex();

    [GeneratedRegex(@"^[\w.-]+(:\d+)?(/[\w.-]+)*\z")]
    private static partial Regex MirrorRegex();

    [GeneratedRegex("^.*https://MANAGER.*$", RegexOptions.Multiline)]
    private static partial Regex ManagerLineRegex();
}
