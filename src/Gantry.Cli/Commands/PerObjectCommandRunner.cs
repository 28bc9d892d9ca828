using Gantry.Cli.Output;
using Gantry.Client;

namespace Gantry.Cli.Commands;

/// <summary>Runs a command for several objects in turn. A failure is reported and the rest still run.</summary>
internal static class PerObjectCommandRunner
{
    /// <param name="action">Returns an exit code.</param>
    /// <param name="ct">If it is cancelled during an operation, the remaining names are reported.</param>
    /// <returns>12 if only some failed; if all failed, their common exit code, else 1.</returns>
    public static async Task<int> RunAsync(
        CommandContext context,
        IReadOnlyList<string> names,
        Func<string, Task<int>> action,
        CancellationToken ct
    )
    {
        if (names.Count == 1)
            return await action(names[0]);

        var codes = new List<int>();
        foreach (var name in names)
        {
            var code = await TryAsync(context, name, action, ct);
            codes.Add(code);

            // After these codes the next operation would wait just as long, or fail in the same way.
            if (code is not (ExitCode.Interrupted or ExitCode.Unreachable or ExitCode.Usage))
                continue;
            if (codes.Count < names.Count)
                context.Printer.WriteNote($"Skipped: {string.Join(", ", names.Skip(codes.Count))}.");
            if (code == ExitCode.Interrupted)
                return code;
            break;
        }

        var failures = codes.Where(c => c != ExitCode.Ok).Distinct().ToList();
        return failures.Count == 0 ? ExitCode.Ok
            : codes.Contains(ExitCode.Ok) ? ExitCode.Partial
            : failures.Count == 1 ? failures[0]
            : ExitCode.Error;
    }

    /// <summary>Sends a change without a body for each object, and prints their names.</summary>
    /// <param name="dryRunText">What <c>--dry-run</c> prints for a name.</param>
    /// <inheritdoc cref="RunAsync" path="/returns"/>
    public static Task<int> ChangeEachAsync<T>(
        CommandContext context,
        ApiRoute<T> route,
        IReadOnlyList<string> names,
        Func<string, string> dryRunText,
        CancellationToken ct
    ) =>
        RunAsync(
            context,
            names,
            async name =>
            {
                await context.Api.SendAsync(route.Bind(name).AsDryRun(context.IsDryRun), ct);
                await ChangeEffects.PrintIfDryRunAsync(context, route.Bind(name), ct);
                context.Printer.WriteLine(context.IsDryRun ? dryRunText(name) : name);
                return ExitCode.Ok;
            },
            ct
        );

    private static async Task<int> TryAsync(
        CommandContext context,
        string name,
        Func<string, Task<int>> action,
        CancellationToken ct
    )
    {
        try
        {
            return await action(name);
        }
        catch (CliException ex)
        {
            context.Printer.WriteError(ex.Message.Contains(name, StringComparison.Ordinal) ? ex : ex.WithSubject(name));
            return ex.ExitCode;
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return ExitCode.Interrupted;
        }
    }
}
