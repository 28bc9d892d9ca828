using System.Collections.ObjectModel;
using System.ComponentModel;
using System.Diagnostics;
using Gantry.Cli.Output;
using Gantry.Compose.Projects;
using Gantry.Host.Processes;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Wire;

namespace Gantry.Cli.Client;

/// <summary>
/// Builds a stack's images with the docker command of this machine, which has the sources, caches, logins and BuildKit.
/// </summary>
/// <param name="isQuiet">Shows only errors.</param>
internal sealed class ImageBuilder(CliEnvironment environment, bool isQuiet)
{
    private readonly LocalDocker _docker = new(environment);

    /// <summary>Those of the cluster's nodes, for example <c>amd64</c>; empty if they are unknown.</summary>
    public IReadOnlyList<string> NodeArchitectures { get; init; } = [];

    /// <summary>The variables that secrets come from, with the values that the rest of the file has.</summary>
    public IReadOnlyDictionary<string, string> SecretVariables { get; init; } =
        ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Builds services one after the other, after the services whose images they use.</summary>
    /// <param name="folder">The project folder.</param>
    /// <returns>The images' ids (<c>sha256:…</c>), by service.</returns>
    /// <exception cref="CliException">This machine cannot build, or a build failed; the message names the service.</exception>
    public async Task<Dictionary<string, string>> RunAsync(
        StackSpec stack,
        IReadOnlyCollection<string> services,
        string folder,
        CancellationToken ct
    )
    {
        if (services.Count == 0)
            return [];
        var architecture = await ReadArchitectureAsync(services, ct);
        using var bases = new BuildBases(_docker, folder);
        var arguments = new DockerBuildCommandBuilder(folder, stack.Secrets.ToDictionary(s => s.Name), bases.Contexts);

        // A worker or a migration often has the build of another service, under another name.
        Dictionary<string, string> idsByBuild = [];
        Dictionary<string, string> ids = [];
        var ordered = BuildOrder.List(stack.Services, services);
        foreach (var service in ordered)
        {
            var image = service.Container.Image;
            var build = service.Build! with { Platforms = ChoosePlatforms(service, architecture) };
            var key = JsonWithoutDefaults.Write(build);
            if (idsByBuild.TryGetValue(key, out var id))
                await _docker.ReadAsync(["tag", id, image], ct);
            else
                idsByBuild[key] = id = await BuildAsync(
                    service.Name,
                    arguments.Build(build, image),
                    build,
                    image,
                    folder,
                    ct
                );
            if (ordered.SelectMany(BuildOrder.ListBases).Contains(service.Name))
                await bases.AddAsync(service.Name, image, id, ct);
            if (services.Contains(service.Name))
                ids[service.Name] = id;
        }

        return ids;
    }

    // Docker's own platform is not named, because some base images carry none.
    private IReadOnlyList<string> ChoosePlatforms(ServiceSpec service, string ownArchitecture)
    {
        if (service.Build!.Platforms is [_, ..] declared)
            return declared;
        if (service.Placement.Platform is { } platform)
            return [platform];
        return NodeArchitectures is [var first, ..] && !NodeArchitectures.Contains(ownArchitecture)
            ? [$"linux/{first}"]
            : [];
    }

    private async Task<string> ReadArchitectureAsync(IEnumerable<string> services, CancellationToken ct)
    {
        try
        {
            return await _docker.ReadAsync(["version", "--format", "{{.Server.Arch}}"], ct);
        }
        catch (CliException ex)
        {
            throw new CliException(
                ExitCode.Error,
                $"Cannot build {string.Join(", ", services)}, because Docker does not run on this machine. {ex.Message}",
                "Start Docker, or set DOCKER_HOST to another engine. Or push the image to a registry, and name it with `image:`. Or keep the image that runs with --no-build.",
                ex
            );
        }
    }

    private async Task<string> BuildAsync(
        string service,
        IReadOnlyList<string> command,
        BuildSpec build,
        string image,
        string folder,
        CancellationToken ct
    )
    {
        var code = await RunDockerAsync(
            isQuiet ? [command[0], "--quiet", .. command.Skip(1)] : command,
            build,
            folder,
            line =>
                isQuiet ? Task.CompletedTask : environment.Error.WriteLineAsync(TerminalTextSanitizer.Sanitize(line)),
            ct
        );
        if (code != 0)
            throw new CliException(
                ExitCode.Error,
                $"Building the image of service '{service}' failed: docker build exited with code {code}.",
                "See the output of the build above. Nothing was deployed."
            );

        // Not from --iidfile: with containerd's image store it has a digest by which the engine does not find the
        // image.
        var id = "";
        code = await RunDockerAsync(
            ["image", "inspect", "--format", "{{.Id}}", image],
            build,
            folder,
            line => Task.FromResult(id = line.Trim()),
            ct
        );
        return code == 0
            ? id
            : throw new CliException(
                ExitCode.Error,
                $"The image of service '{service}' was built, but is missing in Docker's local image store.",
                "Use a builder that loads its images into Docker: docker buildx use default."
            );
    }

    private async Task<int> RunDockerAsync(
        IReadOnlyList<string> arguments,
        BuildSpec build,
        string folder,
        Func<string, Task> report,
        CancellationToken ct
    )
    {
        var start = new ProcessStartInfo(environment.DockerProgram, arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,

            // Our standard output is reserved for the result. Docker's progress goes to its standard error, directly to
            // the terminal.
            RedirectStandardOutput = true,
        };
        foreach (var (name, value) in SecretVariables)
            start.Environment[name] = value;
        if (DockerBuildCommandBuilder.NeedsBuildKit(build))
            start.Environment["DOCKER_BUILDKIT"] = "1";

        // Attestations have the time of the build. With containerd's image store they are part of the image, so that
        // building the same again would replace its containers.
        start.Environment.TryAdd("BUILDX_NO_DEFAULT_ATTESTATIONS", "1");
        Process process;
        try
        {
            process = ChildProcess.Start(start);
        }
        catch (Win32Exception ex)
        {
            throw new CliException(
                ExitCode.Error,
                $"Cannot run the docker command to build images: {ex.Message}",
                "Install Docker, or build the image elsewhere and set it with `image:` in the compose file.",
                ex
            );
        }

        using (process)
        {
            try
            {
                await process.StandardInput.WriteAsync((build.DockerfileInline ?? "").AsMemory(), ct);
                process.StandardInput.Close();
                while (await process.StandardOutput.ReadLineAsync(ct) is { } line)
                    await report(line);

                await process.WaitForExitAsync(ct);
                return process.ExitCode;
            }
            catch
            {
                process.Kill(entireProcessTree: true);
                throw;
            }
        }
    }
}
