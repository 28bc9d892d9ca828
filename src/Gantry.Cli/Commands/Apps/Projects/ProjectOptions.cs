using System.CommandLine;
using Gantry.Compose.Projects;

namespace Gantry.Cli.Commands.Apps.Projects;

/// <summary>The options that select a project. As in Compose, they may also stand before the command.</summary>
internal sealed class ProjectOptions
{
    public Option<string[]> Files { get; } =
        new("--file", "-f", "--compose-file", "-c")
        {
            Description =
                "Compose file; - reads standard input. Repeat to merge several files in order (default: compose.yaml and compose.override.yaml)",
            HelpName = "FILE",
        };

    public Option<string[]> EnvFiles { get; } =
        new("--env-file")
        {
            Description =
                "File with values for the variables in the compose file, used instead of .env. Repeat to use several files; later files take precedence",
            HelpName = "FILE",
        };

    public Option<string[]> Profiles { get; } =
        new("--profile") { Description = "Compose profile to enable; can be repeated", HelpName = "NAME" };

    public Option<string?> Name { get; } =
        new("--project-name", "-p")
        {
            Description = "Stack name (default: the stack of the project in this folder)",
            HelpName = "NAME",
        };

    public Option<string?> Directory { get; } =
        new("--project-directory")
        {
            Description = "Base directory for relative paths (default: directory of the first compose file)",
            HelpName = "FOLDER",
        };

    public Option[] All => [Files, EnvFiles, Profiles, Name, Directory];

    public ComposeFileOptions Read(CommandContext context) =>
        new(
            context.GetAll(Files),
            context.GetAll(EnvFiles),
            context.GetAll(Profiles),
            context.Get(Name),
            context.Get(Directory),
            AllowsOutside: false
        );
}
