using System.CommandLine;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary>Options that select a stack's files, shared by deploy, plan, validate and config.</summary>
internal sealed class StackFileOptions(ProjectOptions project)
{
    public Option<string[]> Files => project.Files;

    public Option<string[]> EnvFiles => project.EnvFiles;

    public Option<string[]> Profiles => project.Profiles;

    public Option<string?> ProjectName => project.Name;

    public Option<string?> ProjectDirectory => project.Directory;

    public Option<bool> AllowOutside { get; } =
        new("--allow-outside")
        {
            Description = "Allow the compose file to refer to files outside the project directory",
        };

    public Option<string?> ProjectRoot { get; } =
        new("--project-root")
        {
            Description =
                "Folder that relative mounts must stay in (default: the git checkout, or else the project directory)",
            HelpName = "FOLDER",
        };

    public Option<string?> MaxMountSize { get; } =
        new("--max-mount-size")
        {
            Description = "Size limit for the source of a relative mount (default 256m)",
            HelpName = "SIZE",
        };

    public Option<string?> InPlace { get; } =
        new("--in-place")
        {
            Description =
                "Mount writable and oversized sources from the project directory on this node, instead of sending them",
            HelpName = "NODE",
        };

    public Option<string[]> Services { get; } =
        new("--service")
        {
            Description =
                "Deploy only this service and those that it depends on, and leave all others as they are; can be repeated",
            HelpName = "NAME",
        };

    public Option<bool> NoDependencies { get; } =
        new("--no-deps") { Description = "Leave out the services that the named service depends on" };

    /// <summary>The options that make no sense for the files of a git repository.</summary>
    public Option[] LocalOnly => [AllowOutside, ProjectRoot, MaxMountSize, InPlace, Services, NoDependencies];

    /// <summary>Also adds the options for relative mounts.</summary>
    public Command AddToDeploy(Command command) => AddTo(command).With(ProjectRoot, MaxMountSize, InPlace);

    public Command AddTo(Command command) =>
        command.With(Files, EnvFiles, Profiles, ProjectName, ProjectDirectory, AllowOutside);

    /// <returns>Null if no service is named.</returns>
    public ServiceSelection? GetSelection(CommandContext context) =>
        context.GetAll(Services) is [_, ..] names ? new ServiceSelection(names, context.Get(NoDependencies))
        : context.Get(NoDependencies) ? throw CliException.CreateUsageError("--no-deps needs --service.")
        : null;
}
