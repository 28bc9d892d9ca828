using System.CommandLine;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary>Options that select the output of <c>config</c>, named as in docker.</summary>
internal sealed class ComposeConfigOptions
{
    public Option<bool> Services { get; } = new("--services") { Description = "Print the service names" };

    public Option<bool> Images { get; } =
        new("--images") { Description = "Print the names of the images that services use" };

    public Option<bool> Volumes { get; } =
        new("--volumes") { Description = "Print the names of the volumes that services use" };

    public Option<bool> Networks { get; } =
        new("--networks") { Description = "Print the names of the networks that services use" };

    public Option<bool> Profiles { get; } =
        new("--profiles") { Description = "Print the names of all profiles in the compose files" };

    public Option<bool> Environment { get; } =
        new("--environment") { Description = "Print the variables used for interpolation, as NAME=VALUE" };

    public Option<string?> Hash { get; } =
        new("--hash")
        {
            Description =
                "Print the config hash of the given services, or * for all. The next deploy updates every service whose hash has changed",
            HelpName = "SERVICE,…",
        };

    public Option<bool> NoInterpolate { get; } =
        new("--no-interpolate", "--skip-interpolation")
        {
            Description = "Print variables such as $NAME as written, without their values",
        };

    public Option<string?> Format { get; } =
        new("--format")
        {
            Description = "Output format: yaml (default) or json",
            HelpName = "FORM",
            CompletionSources = { "yaml", "json" },
        };

    public Option<string?> Output { get; } =
        new("--output", "-o")
        {
            Description =
                "Output format (yaml or json), or the file to write to. A file name must contain a dot or a slash",
            HelpName = "FORM|FILE",
            CompletionSources = { "yaml", "json" },
        };

    public Command AddTo(Command command) =>
        command
            .With(Services, Images, Volumes, Networks, Profiles, Environment, Hash, NoInterpolate, Format, Output)
            .With(CreateUnsupportedOptions());

    // Options of docker that we reject with an alternative, instead of as unknown options.
    private static Option[] CreateUnsupportedOptions() =>
        [
            CreateUnsupportedOption(
                "--no-normalize",
                "the output always includes default values; use --no-interpolate to print the merged files as written."
            ),
            CreateUnsupportedOption(
                "--no-path-resolution",
                "mounts of the project always stay relative; use --no-interpolate to keep all paths as written."
            ),
            CreateUnsupportedOption(
                "--no-consistency",
                "the compose files are always validated; use --no-interpolate to print the merged files without validation."
            ),
            CreateUnsupportedOption(
                "--no-env-resolution",
                "env files are always read; use --no-interpolate to keep env_file as written."
            ),
            CreateUnsupportedOption(
                "--resolve-image-digests",
                "this command does not contact registries; use gantry plan to see the digests that would be deployed."
            ),
            CreateUnsupportedOption(
                "--lock-image-digests",
                "this command does not contact registries; use gantry plan to see the digests that would be deployed."
            ),
            CreateUnsupportedOption("--variables", "use --environment to print the variables used for interpolation."),
            CreateUnsupportedOption("--models", "Gantry does not run models."),
        ];

    private static Option<bool> CreateUnsupportedOption(string name, string reason)
    {
        var option = new Option<bool>(name) { Hidden = true, Arity = ArgumentArity.Zero };
        option.Validators.Add(result =>
        {
            if (!result.Implicit)
                result.AddError($"{name} is not supported: {reason}");
        });
        return option;
    }
}
