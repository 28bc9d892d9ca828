using System.Text.Json;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Host.Files;

namespace Gantry.Cli.Commands.Apps.Projects;

/// <summary>
/// <c>projects.json</c>, beside the context file. A pipeline often has no home folder that it may write to, so a file that
/// cannot be written is no error.
/// </summary>
internal sealed class ProjectMemoryFile(CliEnvironment environment)
{
    private readonly string _folder = Path.GetDirectoryName(
        Path.GetFullPath(CliContextFile.FromEnvironment(environment.Variable).Path)
    ) ?? "/";

    private string FilePath => Path.Combine(_folder, "projects.json");

    /// <exception cref="CliException">The file is damaged.</exception>
    public ProjectMemory Load()
    {
        try
        {
            return JsonSerializer.Deserialize(
                File.ReadAllBytes(FilePath),
                ProjectMemoryJsonContext.Default.ProjectMemory
            ) ?? ProjectMemory.Empty;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return ProjectMemory.Empty;
        }
        catch (JsonException ex)
        {
            throw new CliException(
                ExitCode.Error,
                $"Cannot read {FilePath}: {ex.Message}",
                "Delete the file. It only says where your projects were deployed to.",
                ex
            );
        }
    }

    public void Update(Func<ProjectMemory, ProjectMemory> change)
    {
        try
        {
            // A missing home folder is not created.
            if (!Directory.Exists(_folder) && Directory.Exists(environment.Variable("HOME")))
                PrivateFolder.Create(_folder);
            using var held = FileLock.AcquireFolder(_folder);
            DurableFile.Write(
                FilePath,
                JsonSerializer.SerializeToUtf8Bytes(change(Load()), ProjectMemoryJsonContext.Default.ProjectMemory)
            );
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            // The next command in this project uses the defaults again.
        }
    }

    /// <summary>Forgets the results of <c>gantry build</c> that were deployed, so that they never replace a later image.</summary>
    public void ForgetBuilds(IEnumerable<string?> inputs)
    {
        if (Load().Builds.Any(build => inputs.Contains(build.Input)))
            Update(memory => memory with { Builds = [.. memory.Builds.ExceptBy(inputs, build => build.Input)] });
    }

    /// <summary>Forgets a stack that was removed, in all projects.</summary>
    public void Forget(ApiClientConfiguration cluster, string stack)
    {
        if (Load().Targets.Any(IsRemoved))
            Update(memory => memory with { Targets = [.. memory.Targets.Where(target => !IsRemoved(target))] });

        bool IsRemoved(RememberedTarget target) => target.Stack == stack && target.IsOn(cluster);
    }
}
