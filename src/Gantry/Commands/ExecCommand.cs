using System.CommandLine;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Model.Tasks;
using Gantry.Output;

namespace Gantry.Commands;

/// <summary><c>gantry exec SERVICE|TASK CMD…</c></summary>
internal static class ExecCommand
{
    public static Command Create(SharedArguments parts, bool isOfTask)
    {
        var subject = isOfTask ? parts.Task() : parts.Subject("SERVICE|TASK", "Task in which to run the command. For a service, one of its running tasks is used");
        var words = new Argument<string[]>("CMD") { Description = "Command and arguments", Arity = ArgumentArity.OneOrMore };
        var options = new ExecOptions();
        var command = new Command("exec", "Run a command in a running container, and exit with the exit code of the command");
        return options.AddTo(command).With(subject, words)
            .Does(parts, async (session, ct) =>
            {
                var request = await options.RequestAsync(session, session.Get(words), ct);
                var task = await TaskOfAsync(session, session.Get(subject), isOfTask, ct);
                return await new ExecSession(session.Api, session.Environment, request).RunAsync(task, ct);
            });
    }

    private static async Task<string> TaskOfAsync(CommandContext session, string subject, bool isOfTask, CancellationToken ct)
    {
        if (isOfTask)
            return subject;
        ListResponse<TaskItem> tasks;
        try
        {
            var service = await session.Api.GetAsync(ApiPathBuilder.Of("services", subject), ApiJsonContext.Default.ServiceItem, ct);
            tasks = await session.Api.GetAsync(
                ApiPathBuilder.With(ApiPathBuilder.Of("tasks"), ("service", service.Id.ToString())), ApiJsonContext.Default.ListResponseTaskItem, ct);
        }
        catch (CliException e) when (e.ExitCode == ExitCode.NotFound)
        {
            return subject;
        }

        var running = tasks.Items.Where(t => t.Observed.State == TaskState.Running).OrderByDescending(t => t.InService).ThenBy(t => t.Slot).ToList();
        return running.Count > 0
            ? running[0].Id.ToString()
            : throw new CliException(
                ExitCode.ExecFailed,
                $"No running task found for {subject}.",
                $"Run gantry explain {subject} to see why.");
    }
}

/// <summary>Options of <c>gantry exec</c>.</summary>
internal sealed class ExecOptions
{
    private readonly Option<bool> _interactive = new("--interactive", "-i") { Description = "Pass standard input to the command (default: if it is a file or pipe)" };
    private readonly Option<bool> _tty = new("--tty", "-t") { Description = "Allocate a terminal" };
    private readonly Option<bool> _noTty = new("--no-tty", "-T") { Description = "Pass standard input without a terminal, as in docker compose exec" };
    private readonly Option<bool> _detach = new("--detach", "-d") { Description = "Run in the background; output and exit code are discarded" };
    private readonly Option<string?> _user = new("--user", "-u") { Description = "Run the command as this user: USER or USER:GROUP", HelpName = "USER" };
    private readonly Option<string?> _workdir = new("--workdir", "-w") { Description = "Working directory in the container", HelpName = "FOLDER" };

    private readonly Option<string[]> _env = new("--env", "-e")
    {
        Description = "Set an environment variable. With only NAME, the value is taken from this shell",
        HelpName = "NAME=VALUE",
    };

    private readonly Option<string[]> _envFile = new("--env-file") { Description = "File with environment variables, one NAME=VALUE per line", HelpName = "FILE" };

    public Command AddTo(Command command) => command.With(_interactive, _tty, _noTty, _detach, _user, _workdir, _env, _envFile);

    /// <exception cref="CliException">Two options contradict each other, or a variable has no value.</exception>
    public async Task<ExecRequest> RequestAsync(CommandContext session, IReadOnlyList<string> words, CancellationToken ct)
    {
        CheckInput(session);
        var (isTerminal, isDetached) = (session.Get(_tty), session.Get(_detach));
        var variables = await VariablesAsync(session, ct);
        var size = isTerminal && !isDetached ? Terminal.SizeOf(Terminal.StandardOutput) : null;
        return new ExecRequest(
            words,
            isTerminal,
            PassesInput(session),
            size?.Rows ?? 0,
            size?.Columns ?? 0,
            session.Get(_user),
            session.Get(_workdir),
            variables.Count > 0 ? variables : null,
            isDetached);
    }

    // Without this, `exec db psql < dump.sql` would restore nothing and exit with 0.
    private bool PassesInput(CommandContext session) => session.IsGiven(_interactive)
        ? session.Get(_interactive)
        : !session.Get(_detach) && !session.Get(_tty) && (session.Get(_noTty) || !session.Environment.InIsTerminal);

    private void CheckInput(CommandContext session)
    {
        if (session.Get(_tty) && session.Get(_noTty))
            throw CliException.Usage("-t cannot be used with -T.", "Remove one of them.");
        if (!session.Get(_interactive))
            return;
        if (session.Get(_tty) && !session.Environment.InIsTerminal)
            throw CliException.Usage("-t needs a terminal, but standard input is not a terminal.", "Remove -t.");
        if (session.Get(_detach))
            throw CliException.Usage("-d cannot be used with -i.", "Remove one of them.");
    }

    /// <summary>Variables from the command line override those from files.</summary>
    private async Task<IReadOnlyList<string>> VariablesAsync(CommandContext session, CancellationToken ct)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var file in session.All(_envFile))
        {
            foreach (var (name, value) in await EnvironmentOptionParser.OfFileAsync(session, file, ct))
                variables[name] = value;
        }

        foreach (var (name, value) in session.All(_env).Select(text => EnvironmentOptionParser.Parse(session, "--env", text)))
            variables[name] = value;
        return [.. variables.Select(v => $"{v.Key}={v.Value}")];
    }
}

/// <summary>
/// Separates gantry's arguments from the command's, also for <c>run</c>. In <c>exec SERVICE cmd -it --help</c>, everything after the target
/// belongs to the command in the container, as with docker.
/// </summary>
internal static class ExecArgumentSplitter
{
    private static readonly HashSet<string> TakeValue =
        ["--host", "-H", "--context", "--user", "-u", "--workdir", "-w", "--env", "-e", "--env-file"];

    /// <summary>Inserts <c>--</c> before the command to run in the container.</summary>
    public static IReadOnlyList<string> Separated(IReadOnlyList<string> args)
    {
        var verb = NextWord(args, 0);
        if (verb < args.Count && args[verb] == "task")
            verb = NextWord(args, verb + 1);
        if (verb >= args.Count || args[verb] is not ("exec" or "run"))
            return args;

        var target = NextWord(args, verb + 1);
        var isSeparated = target < args.Count && args.Take(target + 2).Skip(verb).Contains("--");
        return target >= args.Count - 1 || isSeparated
            ? args
            : [.. args.Take(target + 1), "--", .. args.Skip(target + 1)];
    }

    /// <summary>Returns the first word that is neither an option nor an option's value; null if there is none.</summary>
    public static string? Verb(IReadOnlyList<string> args)
    {
        var verb = NextWord(args, 0);
        return verb < args.Count ? args[verb] : null;
    }

    private static int NextWord(IReadOnlyList<string> args, int from)
    {
        var i = from;
        while (i < args.Count && args[i].StartsWith('-') && args[i] != "--")
            i += TakeValue.Contains(args[i]) ? 2 : 1;
        return i;
    }
}
