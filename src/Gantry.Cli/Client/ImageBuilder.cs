using System.ComponentModel;
using System.Diagnostics;
using Gantry.Cli.Output;
using Gantry.Host.Processes;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Client;

/// <summary>
/// Builds a stack's images with the docker command of this machine, which has the sources, caches, logins and BuildKit.
/// </summary>
/// <param name="isQuiet">Shows only errors.</param>
internal sealed class ImageBuilder(CliEnvironment environment, bool isQuiet)
{
    private const string Executable = "docker";

    /// <summary>Builds the services with a <c>build</c> one after the other, base images first.</summary>
    /// <param name="folder">The project folder.</param>
    /// <returns>The images' ids (<c>sha256:…</c>), by service.</returns>
    /// <exception cref="CliException">A build failed; the message names the service.</exception>
    public async Task<IReadOnlyDictionary<string, string>> RunAsync(
        StackSpec stack,
        string folder,
        CancellationToken ct
    )
    {
        var arguments = new DockerBuildCommandBuilder(
            folder,
            stack.Secrets.ToDictionary(s => s.Name),
            stack.Services.ToDictionary(s => s.Name, s => s.Container.Image)
        );
        var ids = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var service in SortByDependencies(stack.Services))
            ids[service.Name] = await BuildAsync(
                service.Name,
                service.Build!,
                service.Container.Image,
                arguments,
                folder,
                ct
            );

        return ids;
    }

    /// <summary>
    /// Sorts services by their dependencies. Pure. Cycles were already rejected when the file was read.
    /// </summary>
    internal static IReadOnlyList<ServiceSpec> SortByDependencies(IReadOnlyList<ServiceSpec> services)
    {
        var left = services.Where(s => s.Build is not null).ToList();
        var ordered = new List<ServiceSpec>();
        while (
            left.Find(s =>
                !s.Build!.AdditionalContexts.Values.Select(BuildSpec.GetContextService)
                    .Any(n => left.Exists(o => o.Name == n))
            )
                is { } next
        )
        {
            left.Remove(next);
            ordered.Add(next);
        }

        return ordered;
    }

    private async Task<string> BuildAsync(
        string service,
        BuildSpec build,
        string image,
        DockerBuildCommandBuilder arguments,
        string folder,
        CancellationToken ct
    )
    {
        var command = arguments.Build(build, image);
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

    private static async Task<int> RunDockerAsync(
        IReadOnlyList<string> arguments,
        BuildSpec build,
        string folder,
        Func<string, Task> report,
        CancellationToken ct
    )
    {
        var start = new ProcessStartInfo(Executable, arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,

            // Our standard output is reserved for the result. Docker's progress goes to its standard error, directly to
            // the terminal.
            RedirectStandardOutput = true,
        };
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
