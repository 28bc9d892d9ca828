using System.Collections.Concurrent;
using Gantry.Cli.Commands.Apps.Tasks;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Sources;

namespace Gantry.Cli.Commands.Apps.Deployments;

/// <summary>Follows the build of a commit until the commit is deployed, and shows its log.</summary>
/// <param name="commit">Its full hash.</param>
internal sealed class BuildMonitor(CommandContext context, string stack, string commit)
{
    /// <summary>The last lines of a build may arrive after its result.</summary>
    private static readonly TimeSpan LogGrace = TimeSpan.FromSeconds(1);

    /// <summary>By job. A build that starts again gets another.</summary>
    private readonly Dictionary<string, Task> _logs = [];
    private readonly ConcurrentDictionary<string, bool> _shownLines = [];

    public bool ShowsLog { get; init; }

    /// <returns>The deployment of the commit; null if it has changed nothing.</returns>
    /// <exception cref="CliException">The build has failed or was superseded, or the time is over.</exception>
    public async Task<DeploymentId?> RunAsync(CancellationToken ct)
    {
        var timeout = context.Common.Timeout.GetTimeout(context);
        using var timeoutCts = new CancellationTokenSource(timeout ?? Timeout.InfiniteTimeSpan, context.Time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            return ToDeployment(await WaitAsync(linkedCts.Token));
        }
        catch (OperationCanceledException) when (timeoutCts.IsCancellationRequested)
        {
            throw new CliException(
                ExitCode.TimedOut,
                $"Timed out after {AgeFormatter.FormatShort(timeout!.Value)}: the build of {stack} has not finished yet. It continues in the background.",
                $"Check its state with: gantry source inspect {stack}"
            );
        }
    }

    /// <returns>Null if the source was removed.</returns>
    private async Task<SourceItem?> WaitAsync(CancellationToken ct)
    {
        SourceItem? source = null;
        using var logCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        try
        {
            await foreach (var update in context.Api.WatchAsync(SourceApi.List, ct))
            {
                if (update.Change is { } change && change.Id != stack)
                    continue;

                source = update.Items.FirstOrDefault(item => item.Stack == stack);
                if (source?.Commit?.Id != commit)
                    break;
                if (ShowsLog)
                    ShowProgress(source, logCts.Token);
                if (!IsPending(source))
                    break;
            }

            await Task.WhenAny(Task.WhenAll(_logs.Values), Task.Delay(LogGrace, context.Time, ct));
            return source;
        }
        finally
        {
            await logCts.CancelAsync();
            await Task.WhenAll(_logs.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static bool IsPending(SourceItem source) => source.IsBuilding || source.State == "waiting";

    private void ShowProgress(SourceItem source, CancellationToken ct)
    {
        if (source.BuildJob is { } job && !_logs.ContainsKey(job))
            _logs[job] = PrintLogAsync(job, ct);
        if (IsPending(source) && source.Problem is { } problem && _shownLines.TryAdd(problem, true))
            context.Printer.WriteNote(TerminalTextSanitizer.Sanitize(problem));
    }

    // The result of the build is what counts, so a log that cannot be read is left out.
    private async Task PrintLogAsync(string job, CancellationToken ct)
    {
        var query = new LogQuery(Follow: true, null, null, null);
        var lines = new LogFollower(context.Api, query, context.Time).ReadAsync(ServiceApi.ReadLogs.Bind(job), ct);
        await foreach (var line in lines)
        {
            if (line.Stream == LogLine.OwnStream)
                continue;
            _shownLines.TryAdd(line.Text, true);
            context.Printer.WriteNote(TerminalTextSanitizer.Sanitize(line.Text));
        }
    }

    private DeploymentId? ToDeployment(SourceItem? source)
    {
        var subject = $"Commit {GitCommit.Shorten(commit)} was not deployed to {stack}";
        if (source?.Commit?.Id != commit)
            throw new CliException(
                ExitCode.Conflict,
                source is null
                    ? $"{subject}: its source was removed."
                    : $"{subject}: commit {source.Commit} has superseded it."
            );
        if (source.IsAccepted)
            return source.DeploymentId;

        var lines = (source.Problem ?? $"Its source is {source.State}.").Split('\n');
        throw new CliException(
            ExitCode.DeploymentFailed,
            $"{subject}. {lines[0]}",
            $"Push a fix, or try again with: gantry source sync {stack}"
        )
        {
            Details = [.. lines.Skip(1).Where(line => !_shownLines.ContainsKey(line))],
        };
    }
}
