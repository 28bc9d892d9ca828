using System.Formats.Tar;
using Gantry.Cli.Output;
using Gantry.Compose.Projects;
using Gantry.Host.Files;

namespace Gantry.Cli.Client;

/// <summary>The images that were just built on this machine, as contexts for the builds that name their services.</summary>
/// <param name="projectFolder">The working directory of the builds.</param>
internal sealed class BuildBases(LocalDocker docker, string projectFolder) : IDisposable
{
    private readonly Dictionary<string, string> _contexts = [];
    private WorkFolder? _layout;

    /// <summary>By service.</summary>
    public IReadOnlyDictionary<string, string> Contexts => _contexts;

    /// <exception cref="CliException">The image cannot be exported.</exception>
    public async Task AddAsync(string service, string name, string id, CancellationToken ct)
    {
        // With the classic image store, BuildKit prefers the local image, and cannot read a folder.
        var driver = await docker.ReadAsync(["info", "--format", "{{.DriverStatus}}"], ct);
        _contexts[service] = driver.Contains("io.containerd.snapshotter", StringComparison.Ordinal)
            ? await ExportAsync(name, id, ct)
            : $"docker-image://{name}";
    }

    public void Dispose() => _layout?.Dispose();

    private async Task<string> ExportAsync(string name, string id, CancellationToken ct)
    {
        try
        {
            var folder = (_layout ??= CreateFolder()).FullPath;
            await docker.RunAsync(
                ["save", id],
                archive => TarFile.ExtractToDirectoryAsync(archive, folder, overwriteFiles: true, ct),
                ct
            );

            // buildx takes the colon of a Windows drive for that of a tag.
            var path = OperatingSystem.IsWindows() ? Path.GetRelativePath(projectFolder, folder) : folder;
            return DockerBuildCommandBuilder.FormatLayoutContext(path, id);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw LocalDocker.CreateExportError(name, ex);
        }
    }

    private WorkFolder CreateFolder()
    {
        var path = Path.Combine(docker.ExportFolder, $"gantry-bases-{Path.GetRandomFileName()}");
        PrivateFolder.Create(path);
        return new WorkFolder(new DirectoryInfo(path));
    }
}
