using System.CommandLine;
using System.Globalization;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Jobs;

namespace Gantry.Cli.Commands.Jobs;

/// <summary><c>gantry run SERVICE CMD…</c></summary>
internal static class RunCommand
{
    public static Command Create(SharedArguments shared)
    {
        var service = shared.CreateServiceArgument();
        var words = new Argument<string[]>("CMD")
        {
            Description = "Command and arguments",
            Arity = ArgumentArity.OneOrMore,
        };
        var interactive = new Option<bool>("--interactive", "-i")
        {
            Description = "Pass standard input to the command. Only works if the image contains the program 'sleep'",
        };
        var tty = new Option<bool>("--tty", "-t")
        {
            Description = "Allocate a terminal. Only works if the image contains the program 'sleep'",
        };
        var detach = new Option<bool>("--detach", "-d")
        {
            Description = "Run in the background, and print the name to use with 'gantry logs'",
        };
        return new Command(
            "run",
            "Run a command in a new container with the image and settings of a service, and exit with the exit code of the command. SERVICE.N mounts the volumes of replica N"
        )
            .With(interactive, tty, detach, service, words)
            .WithAction(shared, async (context, ct) =>
            {
                var exec = BuildExecRequest(
                    context,
                    context.Get(words),
                    context.Get(interactive),
                    context.Get(tty),
                    context.Get(detach)
                );
                var request = new OneOffCommandRequest(
                    exec is null ? context.Get(words) : [],
                    exec is not null,
                    AwaitsClient: exec is null && !context.Get(detach)
                );
                var run = await CreateAsync(context, context.Get(service), request, ct);
                if (run.Notice is { } notice)
                    context.Printer.WriteNote(notice);
                if (!context.Get(detach))
                    return await new OneOffCommandMonitor(context, run).FollowAsync(exec, ct);
                context.Printer.WriteLine($"{run.Stack}_{run.Service}");
                return ExitCode.Ok;
            });
    }

    // The name of a service may end in a number too.
    private static async Task<JobRun> CreateAsync(
        CommandContext context,
        string name,
        OneOffCommandRequest request,
        CancellationToken ct
    )
    {
        try
        {
            return await context.Api.CallAsync(JobApi.RunOnce.Bind(name, request), ct);
        }
        catch (CliException ex)
            when (ex.ExitCode == ExitCode.NotFound
                && request.Slot is null
                && name.LastIndexOf('.') is > 0 and var dot
                && int.TryParse(name[(dot + 1)..], CultureInfo.InvariantCulture, out var slot)
            )
        {
            return await CreateAsync(context, name[..dot], request with { Slot = slot }, ct);
        }
    }

    /// <returns>
    /// Null when the container runs the command itself: then it keeps running if the connection breaks.
    /// </returns>
    private static ExecRequest? BuildExecRequest(
        CommandContext context,
        IReadOnlyList<string> words,
        bool isInteractive,
        bool isTerminal,
        bool isDetached
    )
    {
        if (!isInteractive && !isTerminal)
            return null;
        if (isDetached)
            throw CliException.CreateUsageError("-d cannot be used with -i or -t.", "Remove one of them.");
        if (isTerminal && !context.Environment.InIsTerminal)
            throw CliException.CreateUsageError(
                "-t needs a terminal, but standard input is not a terminal.",
                "Remove -t."
            );
        var size = isTerminal ? Terminal.GetSize(Terminal.StandardOutput) : null;
        return new ExecRequest(words, isTerminal, isInteractive, size?.Rows ?? 0, size?.Columns ?? 0);
    }
}
