using System.CommandLine;
using Gantry.Cli.Output;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary><c>--build</c> and <c>--no-build</c>.</summary>
internal sealed class BuildOptions
{
    private readonly Option<bool> _always = new("--build")
    {
        Description =
            "Build all services that have `build:`, with Docker on this machine. By default, those are built whose sources have changed",
    };

    private readonly Option<bool> _never = new("--no-build")
    {
        Description = "Build nothing. Services keep the image that they run",
    };

    /// <summary>Not part of <see cref="All"/>, because only a deploy has it.</summary>
    public Option<string?> ImagesFrom { get; } =
        new("--images-from")
        {
            Description = "Use the images that this other stack runs, and build nothing",
            HelpName = "STACK",
        };

    public Option[] All => [_always, _never];

    /// <exception cref="CliException">Both were given.</exception>
    public BuildMode GetMode(CommandContext context) =>
        (context.Get(_always), context.Get(_never) || context.IsGiven(ImagesFrom)) switch
        {
            (true, true) => throw CliException.CreateUsageError(
                $"--build cannot be used with {(context.Get(_never) ? _never.Name : ImagesFrom.Name)}."
            ),
            (true, false) => BuildMode.Always,
            (false, true) => BuildMode.Never,
            (false, false) => BuildMode.IfChanged,
        };
}
