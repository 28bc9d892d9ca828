using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Tasks;

/// <summary>Options of <c>gantry exec</c>.</summary>
internal sealed class ExecOptions
{
    private readonly Option<bool> _interactive = new("--interactive", "-i")
    {
        Description = "Pass standard input to the command (default). Use -i=false to keep it",
    };
    private readonly Option<bool> _tty = new("--tty", "-t")
    {
        Description = "Allocate a terminal (default: if input and output are one)",
    };
    private readonly Option<bool> _noTty = new("--no-tty", "-T")
    {
        Description = "Pass standard input without a terminal, as in docker compose exec",
    };
    private readonly Option<bool> _detach = new("--detach", "-d")
    {
        Description = "Run in the background; output and exit code are discarded",
    };
    private readonly Option<string?> _user = new("--user", "-u")
    {
        Description = "Run the command as this user: USER or USER:GROUP",
        HelpName = "USER",
    };
    private readonly Option<string?> _workdir = new("--workdir", "-w")
    {
        Description = "Working directory in the container",
        HelpName = "FOLDER",
    };

    private readonly Option<string[]> _env = new("--env", "-e")
    {
        Description = "Set an environment variable. With only NAME, the value is taken from this shell",
        HelpName = "NAME=VALUE",
    };

    private readonly Option<string[]> _envFile = new("--env-file")
    {
        Description = "File with environment variables, one NAME=VALUE per line",
        HelpName = "FILE",
    };

    public Option<int?> Index { get; } =
        new("--index") { Description = "Number of the replica, like SERVICE.N", HelpName = "N" };

    public Command AddTo(Command command) =>
        command.With(_interactive, _tty, _noTty, _detach, _user, _workdir, _env, _envFile, Index);

    /// <exception cref="CliException">Two options contradict each other, or a variable has no value.</exception>
    public async Task<ExecRequest> BuildRequestAsync(
        CommandContext context,
        IReadOnlyList<string> words,
        CancellationToken ct
    )
    {
        CheckInput(context);
        var isDetached = context.Get(_detach);
        var isTerminal = context.IsGiven(_tty)
            ? context.Get(_tty)
            : context.IsInteractive && !isDetached && !context.Get(_noTty);
        var variables = await ReadVariablesAsync(context, ct);
        var size = isTerminal && !isDetached ? Terminal.GetSize(Terminal.StandardOutput) : null;
        return new ExecRequest(
            words,
            isTerminal,
            ShouldForwardInput(context),
            size?.Rows ?? 0,
            size?.Columns ?? 0,
            context.Get(_user),
            context.Get(_workdir),
            variables.Count > 0 ? variables : null,
            isDetached
        );
    }

    // Without this, `exec db psql < dump.sql` would restore nothing and exit with 0.
    private bool ShouldForwardInput(CommandContext context) =>
        context.IsGiven(_interactive)
            ? context.Get(_interactive)
            : !context.Get(_detach) && (!context.Get(_tty) || context.Environment.InIsTerminal);

    private void CheckInput(CommandContext context)
    {
        if (context.Get(_tty) && context.Get(_noTty))
            throw CliException.CreateUsageError("-t cannot be used with -T.", "Remove one of them.");
        if (!context.Get(_interactive))
            return;
        if (context.Get(_tty) && !context.Environment.InIsTerminal)
            throw CliException.CreateUsageError(
                "-t needs a terminal, but standard input is not a terminal.",
                "Remove -t."
            );
        if (context.Get(_detach))
            throw CliException.CreateUsageError("-d cannot be used with -i.", "Remove one of them.");
    }

    /// <summary>Variables from the command line override those from files.</summary>
    private async Task<IReadOnlyList<string>> ReadVariablesAsync(CommandContext context, CancellationToken ct)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var file in context.GetAll(_envFile))
        {
            foreach (var (name, value) in await EnvironmentOptionParser.ReadFileAsync(context, file, ct))
                variables[name] = value;
        }

        foreach (
            var (name, value) in context
                .GetAll(_env)
                .Select(text => EnvironmentOptionParser.Parse(context, "--env", text))
        )
            variables[name] = value;
        return [.. variables.Select(v => $"{v.Key}={v.Value}")];
    }
}
