using Gantry.Cli.Client;
using Gantry.Cli.Output;

namespace Gantry.Cli.Commands;

/// <summary>Runs a command for several objects in turn. A failure is reported and the rest still run.</summary>
internal static class PerObjectCommandRunner
{
    /// <param name="act">Returns an exit code.</param>
    /// <param name="ct">If it is cancelled during an operation, the remaining names are reported.</param>
    /// <returns>12 if only some failed; if all failed, their common exit code, else 1.</returns>
    public static async Task<int> RunAsync(CommandContext session, IReadOnlyList<string> names, Func<string, Task<int>> act, CancellationToken ct)
    {
        if (names.Count == 1)
            return await act(names[0]);

        var codes = new List<int>();
        foreach (var name in names)
        {
            var code = await TryAsync(session, name, act, ct);
            codes.Add(code);

            // After these codes the next one would wait just as long, or fail in the same way.
            if (code is not (ExitCode.Interrupted or ExitCode.Unreachable or ExitCode.Usage))
                continue;
            if (codes.Count < names.Count)
                session.Printer.WriteNote($"Skipped: {string.Join(", ", names.Skip(codes.Count))}.");
            if (code == ExitCode.Interrupted)
                return code;
            break;
        }

        var failures = codes.Where(c => c != ExitCode.Ok).Distinct().ToList();
        return failures.Count == 0 ? ExitCode.Ok
            : codes.Contains(ExitCode.Ok) ? ExitCode.Partial
            : failures.Count == 1 ? failures[0] : ExitCode.Error;
    }

    /// <summary>Deletes objects of one kind and prints their names.</summary>
    /// <param name="kind">As in the API's path: <c>registries</c>.</param>
    /// <param name="dryRunText">What <c>--dry-run</c> prints for a name.</param>
    /// <inheritdoc cref="RunAsync" path="/returns"/>
    public static Task<int> DeleteAsync(CommandContext session, string kind, IReadOnlyList<string> names, Func<string, string> dryRunText, CancellationToken ct) =>
        RunAsync(session, names, async name =>
        {
            await session.Api.SendAsync(ApiRequest.Delete(session.BuildChangePath(kind, name)), ct);
            session.Printer.WriteLine(session.IsDryRun ? dryRunText(name) : name);
            return ExitCode.Ok;
        }, ct);

    private static async Task<int> TryAsync(CommandContext session, string name, Func<string, Task<int>> act, CancellationToken ct)
    {
        try
        {
            return await act(name);
        }
        catch (CliException e)
        {
            session.Printer.WriteError(e.Message.Contains(name, StringComparison.Ordinal) ? e : e.WithSubject(name));
            return e.ExitCode;
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return ExitCode.Interrupted;
        }
    }
}
