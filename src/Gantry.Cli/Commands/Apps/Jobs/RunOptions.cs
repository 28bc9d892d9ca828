using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Services;

namespace Gantry.Cli.Commands.Apps.Jobs;

/// <summary>The options of <c>gantry run</c> that describe the command.</summary>
internal sealed class RunOptions
{
    private static readonly TimeSpan InputTimeout = TimeSpan.FromSeconds(1);

    private readonly Argument<string[]> _words = new("CMD")
    {
        Description = "Command and arguments (default: the command of the service)",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<bool> _interactive = new("--interactive", "-i")
    {
        Description = "Pass standard input to the command (default: if it is a terminal)",
    };

    private readonly Option<bool> _tty = new("--tty", "-t")
    {
        Description = "Allocate a terminal (default: if input and output are one)",
    };

    private readonly Option<bool> _noTty = new("--no-tty", "-T")
    {
        Description = "Do not allocate a terminal, even with -t",
    };

    private readonly Option<string[]> _variables = new("--env", "-e")
    {
        Description = "Set a variable; NAME alone takes its value from this shell. Can be repeated",
        HelpName = "NAME=VALUE",
    };

    private readonly Option<string?> _user = new("--user", "-u")
    {
        Description = "Run as this user",
        HelpName = "USER[:GROUP]",
    };

    private readonly Option<string?> _folder = new("--workdir", "-w")
    {
        Description = "Working directory in the container",
        HelpName = "PATH",
    };

    private readonly Option<string?> _entrypoint = new("--entrypoint")
    {
        Description = "Replace the entrypoint, and drop the command of the service",
        HelpName = "COMMAND",
    };

    public Option<bool> Detach { get; } =
        new("--detach", "-d") { Description = "Run in the background, and print the name to use with 'gantry logs'" };

    public Option<bool> Remove { get; } =
        new("--rm")
        {
            Description =
                "Remove the container when the command has ended. Otherwise, and with -d, it is removed an hour later",
        };

    public Symbol[] All =>
        [_interactive, _tty, _noTty, Detach, Remove, _variables, _user, _folder, _entrypoint, _words];

    /// <exception cref="CliException">The options are invalid.</exception>
    public OneOffCommandRequest CreateRequest(CommandContext context)
    {
        if ((context.Get(_interactive) || HasTerminal(context)) && context.Get(Detach))
            throw CliException.CreateUsageError("-d cannot be used with -i or -t.", "Remove one of them.");
        if (HasTerminal(context) && !context.Environment.InIsTerminal)
            throw CliException.CreateUsageError(
                "-t needs a terminal, but standard input is not a terminal.",
                "Remove -t."
            );

        return new(
            context.Get(_words),
            IsOpen: context.IsGiven(_interactive) ? context.Get(_interactive) : HasTerminal(context),
            AwaitsClient: !context.Get(Detach)
        )
        {
            Tty = HasTerminal(context),
            Entrypoint = ParseEntrypoint(context),
            Environment = ParseVariables(context),
            User = context.Get(_user),
            WorkingDir = context.Get(_folder),
        };
    }

    /// <summary>Compose passes its input on without -i. Otherwise <c>run -T db psql &lt;dump</c> would succeed and do nothing.</summary>
    /// <exception cref="CliException">There is input that the command would not get.</exception>
    public async Task CheckInputAsync(CommandContext context, CancellationToken ct)
    {
        if (!context.Get(_noTty) || context.Get(_interactive) || context.Environment.InIsTerminal)
            return;
        var read = context.Environment.In.ReadAsync(new byte[1], ct).AsTask();
        if (await Task.WhenAny(read, Task.Delay(InputTimeout, context.Time, ct)) == read && await read > 0)
            throw CliException.CreateUsageError(
                "The command would not get the data on standard input.",
                "Add -i to pass it on, or </dev/null."
            );
    }

    private bool HasTerminal(CommandContext context) =>
        !context.Get(_noTty)
        && (context.IsGiven(_tty) ? context.Get(_tty) : context.IsInteractive && !context.Get(Detach));

    private IReadOnlyList<string>? ParseEntrypoint(CommandContext context) =>
        context.Get(_entrypoint) is { } text
            ? ShellWordSplitter.Split(text)
                ?? throw CliException.CreateUsageError("--entrypoint has an unclosed quote.")
            : null;

    private Dictionary<string, string>? ParseVariables(CommandContext context) =>
        context.GetAll(_variables) is [_, ..] texts
            ? texts
                .Select(text => EnvironmentOptionParser.Parse(context, "--env", text))
                .GroupBy(variable => variable.Name)
                .ToDictionary(same => same.Key, same => same.Last().Value)
            : null;
}
