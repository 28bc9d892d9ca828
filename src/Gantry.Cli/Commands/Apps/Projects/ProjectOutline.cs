using Gantry.Cli.Output;
using Gantry.Compose;
using Gantry.Compose.Projects;
using Gantry.Host.Files;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Apps.Projects;

/// <summary>The names of the Compose project that a command is run in.</summary>
/// <param name="File">The full path of its first compose file.</param>
/// <param name="Name">The name that its files, variables and folder give the stack; null if a file is not valid YAML.</param>
internal sealed record ProjectOutline(string File, string? Name, IReadOnlySet<string> Services)
{
    /// <summary>The full path of the override file that was found by its default name; null if there is none.</summary>
    public string? OverrideFile { get; init; }

    /// <summary>The keys of the secrets that are named after the stack.</summary>
    public IReadOnlyList<string> Secrets { get; init; } = [];

    /// <summary>The keys of the volumes that are named after the stack, and the names of the others. Empty if the files are not valid.</summary>
    public IReadOnlyList<string> Volumes { get; init; } = [];

    /// <summary>Finds the project of the options, or else that of the working directory.</summary>
    /// <returns>Null if there is none, or if it cannot be read twice, like a pipe.</returns>
    public static async Task<ProjectOutline?> FindAsync(
        CliEnvironment environment,
        ComposeFileOptions source,
        CancellationToken ct
    )
    {
        if (
            !source
                .Files.Concat(source.EnvFiles)
                .All(path => IsRegularFile(Path.GetFullPath(path, environment.WorkingDirectory)))
        )
            return null;
        try
        {
            var gatherer = new ComposeBundleGatherer(
                new(environment.Variable, environment.WorkingDirectory, Stream.Null)
            );
            var gathered = await gatherer.GatherAsync(
                source with
                {
                    StackName = null,
                    Selection = null,
                    AllowsOutside = true,
                },
                ct
            );
            var files = gathered
                .Bundle.ComposeFiles.Select(file => Path.GetFullPath(file.Path, environment.WorkingDirectory))
                .ToList();
            var names = gathered.Reading is ComposeReadResult.ValidStack(var stack, _)
                ? ToOutline(stack)
                : ComposeReader.ReadOutline(gathered.StackName, gathered.Bundle);
            return new(files[0], names?.Name is { Length: > 0 } name ? name : null, (names?.Services ?? []).ToHashSet())
            {
                Secrets = names?.Secrets ?? [],
                Volumes = gathered.Reading is ComposeReadResult.ValidStack(var valid, _) ? ListVolumeKeys(valid) : [],
                OverrideFile = files is [_, var second] && DefaultComposeFileNames.IsOverride(second) ? second : null,
            };
        }
        catch (ProjectException)
        {
            // A command that needs the files reports this when it reads them.
            return null;
        }
    }

    /// <summary>Whether the name is that of a service, or of a replica such as <c>web.2</c>.</summary>
    public bool Declares(string name)
    {
        var dot = name.LastIndexOf('.');
        return Services.Contains(name) || (dot > 0 && Services.Contains(name[..dot]));
    }

    private static ComposeOutline ToOutline(StackSpec stack)
    {
        var prefix = $"{stack.Name}_";
        var secrets =
            from secret in stack.Secrets
            where !secret.External && secret.Name.StartsWith(prefix, StringComparison.Ordinal)
            select secret.Name[prefix.Length..];
        return new ComposeOutline(
            stack.Name,
            [.. stack.Services.Select(service => service.Name), .. stack.OmittedServices ?? []],
            [.. secrets]
        );
    }

    private static List<string> ListVolumeKeys(StackSpec stack)
    {
        var prefix = $"{stack.Name}_";
        var names = stack.Volumes.Select(volume => volume.Name);
        return
        [
            .. names.Select(name => name.StartsWith(prefix, StringComparison.Ordinal) ? name[prefix.Length..] : name),
        ];
    }

    private static bool IsRegularFile(string path) =>
        System.IO.File.Exists(SymbolicLinkResolver.Resolve(path))
        && (
            !OperatingSystem.IsLinux()
            || UnixFileSystem.FindType(SymbolicLinkResolver.Resolve(path)) == FileEntryType.File
        );
}
