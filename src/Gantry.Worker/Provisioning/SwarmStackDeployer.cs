using Gantry.Host.Files;
using Gantry.Model.NodeOperations;
using Gantry.Model.Stacks;
using Gantry.Worker.Provisioning.HostServices;

namespace Gantry.Worker.Provisioning;

/// <summary>Runs <c>docker stack deploy</c>. The engine has no API for stacks: its command line converts the files.</summary>
internal static class SwarmStackDeployer
{
    /// <summary>In memory, because the files include secrets.</summary>
    private const string TemporaryRoot = "/dev/shm";

    /// <param name="engine">The engine's socket, as <c>unix://PATH</c>.</param>
    /// <returns>The output of the command.</returns>
    public static async Task<string> DeployAsync(string engine, string stack, Bundle bundle, CancellationToken ct)
    {
        var docker = ProgramLocator.FindInPath("docker")
            ?? throw new NodeOperationException("The docker command is not installed. Install it on the node.");
        var folder = Path.Combine(TemporaryRoot, $"gantry-stack-{Path.GetRandomFileName()}");
        if (!OperatingSystem.IsWindows())
            Directory.CreateDirectory(
                folder,
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            );
        try
        {
            List<BundleFile> composeFiles =
            [
                .. bundle.ComposeFiles.Select((file, index) => file with { Path = $".stack-{index}.yaml" }),
            ];
            foreach (var file in bundle.Files.Concat(composeFiles))
                await WriteAsync(folder, file, ct);

            var start = HostProgram.CreateStartInfo(
                docker,
                [
                    $"--host={engine}",
                    "stack",
                    "deploy",
                    "--prune",
                    .. composeFiles.Select(file => $"--compose-file={file.Path}"),
                    "--",
                    stack,
                ]
            );
            start.WorkingDirectory = folder;
            foreach (var (name, value) in bundle.Variables)
            {
                if (name.StartsWith("LD_", StringComparison.Ordinal))
                    throw new NodeOperationException(
                        $"The variable {name} would change how the docker command runs. Rename it."
                    );
                start.Environment.TryAdd(name, value);
            }

            return await HostProgram.RunAsync(start, ct);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static Task WriteAsync(string folder, BundleFile file, CancellationToken ct)
    {
        var path = Path.GetFullPath(file.Path, folder);
        if (!path.StartsWith($"{folder}/", StringComparison.Ordinal))
            throw new NodeOperationException($"{file.Path} is outside the project directory. Move it there.");

        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return File.WriteAllBytesAsync(path, file.GetBytes(), ct);
    }
}
