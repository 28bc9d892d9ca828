using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Projects;

/// <summary>The stack and the cluster that a command in a project acts on.</summary>
/// <param name="Context">The command's context, which talks to that cluster.</param>
/// <param name="Project">Null if only an option or an argument names the stack.</param>
internal sealed record ProjectTarget(CommandContext Context, string Stack, ProjectOutline? Project)
{
    /// <summary>What this machine remembers of it; null if it was never deployed from this project.</summary>
    public RememberedTarget? Remembered { get; init; }

    /// <summary>Returns the full name of one of the stack's services or secrets, from either of its names.</summary>
    public string GetFullName(string service) => $"{Stack}_{GetShortName(service)}";

    public string GetShortName(string service) =>
        Project?.Declares(service) is not true
        && Project?.Secrets.Contains(service) is not true
        && service.StartsWith($"{Stack}_", StringComparison.Ordinal)
            ? service[(Stack.Length + 1)..]
            : service;

    public CliException CreateNotDeployedError() =>
        new(
            ExitCode.NotFound,
            $"Stack {Stack} is not deployed on {Context.Target.GetDisplayName()}.",
            "Deploy it with 'gantry up'. If it has another name, find that with 'gantry status --all', and add -p NAME."
        );

    /// <summary>Prints the line with which a change begins.</summary>
    /// <param name="files">The compose files that the change reads.</param>
    public void Announce(IEnumerable<string>? files = null)
    {
        if (Context.IsQuiet)
            return;
        var paths = (files ?? [])
            .Select(file =>
                Path.GetRelativePath(
                    Context.Environment.WorkingDirectory,
                    Path.GetFullPath(file, Context.Environment.WorkingDirectory)
                )
            )
            .ToList();
        var source = paths is [] ? "" : $", from {string.Join(" and ", paths)}";
        Context.Printer.WriteNote(
            TerminalTextSanitizer.Sanitize($"Stack {Stack} on {Context.Target.GetDisplayName()}{source}")
        );
    }

    /// <summary>Records that the project was deployed here.</summary>
    /// <param name="warnings">See <see cref="RememberedTarget.Warnings"/>.</param>
    public void Remember(IReadOnlyList<string> warnings)
    {
        if (Project is not { Name: { } name })
            return;
        var cluster = Context.Target;
        var target = new RememberedTarget(
            Project.File,
            name,
            Stack,
            $"{cluster.Addresses[0]}",
            cluster.ContextName ?? Remembered?.Context
        )
        {
            Warnings = warnings,
        };
        new ProjectMemoryFile(Context.Environment).Update(memory =>
            memory with
            {
                Targets = [.. memory.Targets.Where(other => !IsSame(other)), target],
            }
        );

        bool IsSame(RememberedTarget other) =>
            other.File == target.File && other.Project == name && other.Stack == Stack && other.IsOn(cluster);
    }
}
