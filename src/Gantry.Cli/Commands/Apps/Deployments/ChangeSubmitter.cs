using Gantry.Cli.Client;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Cli.Output.Progress;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Sources;
using Gantry.Model.Tasks;

namespace Gantry.Cli.Commands.Apps.Deployments;

/// <summary>Sends a change and waits until the resulting deployment has finished.</summary>
internal sealed class ChangeSubmitter(CommandContext context)
{
    public static readonly TimeSpan FetchTimeout = TimeSpan.FromMinutes(10);

    private bool _owesUrls;
    private bool _canLeaveWatch;

    /// <summary>Whether the server downloads a repository before it responds.</summary>
    public bool Fetches { get; init; }

    /// <summary>Shows the progress, instead of the view that the options choose.</summary>
    public IProgressView? View { get; init; }

    /// <summary>The project that is deployed. It remembers the stack and the warnings.</summary>
    public ProjectTarget? Target { get; init; }

    /// <inheritdoc cref="RememberedTarget.Warnings"/>
    public IReadOnlyList<string>? KnownWarnings { get; init; }

    /// <summary>Printed if the change needs no deployment. Without it, only the server's warnings say why.</summary>
    public string? UnchangedMessage { get; init; }

    private bool PrintsProgressText =>
        View is null
        && !context.IsQuiet
        && !context.IsGiven(context.Common.Output)
        && context.Get(context.Common.Progress) is not ("json" or "none");

    /// <summary>With <c>--dry-run</c>, only prints the plan.</summary>
    public async Task<int> RunAsync(ApiRequest<StackChangeResponse> change, CancellationToken ct)
    {
        // Report invalid options before anything is changed.
        CheckOptions();
        if (!context.IsDryRun)
            return await FollowAsync(await SendAsync(change, ct), UnchangedMessage, ct);
        StackChangePlanFormatter.PrintAs(
            context,
            await context.Api.CallAsync(context.WithAnswers(change).AsDryRun(), ct)
        );
        return ExitCode.Ok;
    }

    /// <summary>Sends a deploy, follows its deployment, and prints the URLs of the stack.</summary>
    public async Task<int> DeployAsync(ApiRequest<StackChangeResponse> deploy, CancellationToken ct)
    {
        var response = await SendAsync(deploy, ct);
        Target?.Remember(RepeatedWarnings.ListHashes(response.WarningGroups ?? []));
        _owesUrls = PrintsProgressText && !context.Get(context.Common.Detach);
        var code = await FollowAsync(response, $"{response.Plan.Stack} is already up to date.", ct);
        if (code == ExitCode.Ok)
            await PrintUrlsAsync(response.Plan.Stack, ct);
        return code;
    }

    /// <exception cref="CliException">An option that is otherwise used only after the change is invalid.</exception>
    public void CheckOptions()
    {
        _ = context.Common.Timeout.GetTimeout(context);
        _ = context.GetOutputFormat();
        _ = ProgressViewFactory.Create(context);
    }

    // The response's plan is only printed with -o. Otherwise the server need not simulate the change once more.
    private Task<StackChangeResponse> SendAsync(ApiRequest<StackChangeResponse> change, CancellationToken ct) =>
        FileConflictPrompt.CallAsync(
            context,
            context.IsGiven(context.Common.Output) ? change : change.WithHeader("Prefer", "return=minimal"),
            Fetches ? FetchTimeout : ApiClient.CallTimeout,
            ct
        );

    /// <summary>With <c>-o</c> the response is printed like a plan, without any other text.</summary>
    private async Task<int> FollowAsync(StackChangeResponse response, string? unchangedMessage, CancellationToken ct)
    {
        var isSilent = context.IsQuiet || context.IsGiven(context.Common.Output);
        if (context.IsGiven(context.Common.Output))
            StackChangePlanFormatter.PrintAs(context, response);
        PrintNewWarnings(response.WarningGroups ?? []);
        var deployment = response.DeploymentId;
        if (response.BuildingCommit is { } commit)
        {
            var stack = response.Plan.Stack;
            if (!isSilent)
                context.Printer.WriteLine(
                    $"Building commit {GitCommit.Shorten(commit)} of {stack}. It is deployed afterwards."
                );
            context.Printer.Flush();
            if (context.Get(context.Common.Detach))
                return ExitCode.Ok;
            deployment = await new BuildMonitor(context, stack, commit) { ShowsLog = !isSilent }.RunAsync(ct);
        }

        return await FollowAsync(deployment, response.Plan.Stack, isSilent, unchangedMessage, ct);
    }

    private async Task<int> FollowAsync(
        DeploymentId? deployment,
        string stack,
        bool isSilent,
        string? unchangedMessage,
        CancellationToken ct
    )
    {
        if (deployment is not { } id)
        {
            if (!isSilent && unchangedMessage is not null)
                context.Printer.WriteLine(unchangedMessage);
            return ExitCode.Ok;
        }

        if (context.IsQuiet)
            context.Printer.WriteLine(id.ToString());
        if (context.Get(context.Common.Detach))
        {
            if (!isSilent)
                context.Printer.WriteLine(
                    $"Deployment {id.Value.Shown} of {stack} started. Follow it with: gantry deployment watch {id.Value.Shown}"
                );
            return ExitCode.Ok;
        }

        return await FollowAsync(id, stack, ct);
    }

    public async Task<int> FollowAsync(DeploymentId id, string stack, CancellationToken ct)
    {
        var timeout = context.Common.Timeout.GetTimeout(context);
        using var timeoutCts = timeout is { } limit
            ? new CancellationTokenSource(limit, context.Time)
            : new CancellationTokenSource();
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        var view = View ?? ProgressViewFactory.Create(context);
        Deployment? last = null;
        try
        {
            var monitor = new DeploymentMonitor(context.Api, context.Time)
            {
                OnLive = live => AnnounceWatchAsync(live, linkedCts.Token),
                LeavesWatch = () => _canLeaveWatch && context.Environment.HasTypedLine(),
            };
            last = await monitor.RunAsync(id, view, seen => last = seen, linkedCts.Token);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            view.Finish();
            context.Printer.WriteNote(
                $"The {GetNoun(last)} continues. Follow it with: gantry deployment watch {id.Value.Shown}"
            );
            return ExitCode.Interrupted;
        }
        catch (OperationCanceledException)
        {
            view.Finish();
            PrintWarnings(last);
            throw await CreateTimeoutErrorAsync(id, stack, last, timeout ?? TimeSpan.Zero, ct);
        }

        PrintWarnings(last);
        if (last.IsWatched() && _canLeaveWatch)
        {
            context.Printer.WriteNote($"The watch continues. For its result: gantry deployment watch {id.Value.Shown}");
            return ExitCode.Ok;
        }

        if (!last.NeedsUser)
            return ToExitCode(last);
        foreach (var service in last.Services.Where(s => s.NeedsUser))
            context.Printer.WriteNote($"{stack}_{service.Service}: {service.Blocked}");
        return ExitCode.Ok;
    }

    /// <summary>Prints one screen of warnings, or all with <c>--verbose</c>.</summary>
    public void PrintWarnings(IReadOnlyList<WarningGroup> groups) =>
        WarningSummary.Format(groups, context.Get(context.Common.Verbose)).ForEach(context.Printer.WriteWarning);

    private void PrintNewWarnings(IReadOnlyList<WarningGroup> groups)
    {
        var known = context.Get(context.Common.Verbose) ? null : KnownWarnings;
        var fresh = RepeatedWarnings.Remove(groups, known ?? []);
        PrintWarnings(fresh);
        var repeated = groups.Sum(group => group.Messages.Count) - fresh.Sum(group => group.Messages.Count);
        if (repeated > 0 && !context.IsQuiet)
            context.Printer.WriteNote(
                $"{repeated} {(repeated == 1 ? "warning is" : "warnings are")} as before. To see all: gantry plan"
            );
    }

    private async Task AnnounceWatchAsync(Deployment deployment, CancellationToken ct)
    {
        await PrintUrlsAsync(deployment.Stack, ct);
        // A line that is there already is the next command of a pasted script, which relies on the result.
        var environment = context.Environment;
        _canLeaveWatch =
            PrintsProgressText
            && environment is { InIsTerminal: true, OutIsTerminal: true }
            && !environment.HasTypedLine();
        if (_canLeaveWatch)
            context.Printer.WriteLine("Watching for failures, which would roll it back. Press Enter to leave.");
        context.Printer.Flush();
    }

    private async Task PrintUrlsAsync(string stack, CancellationToken ct)
    {
        if (!_owesUrls)
            return;
        _owesUrls = false;
        try
        {
            var status = await context.Api.CallAsync(StackApi.GetStatus.WithQuery("stack", stack), ct);
            foreach (var service in status.Stacks[0].Services)
            {
                foreach (var address in ServiceAddressFormatter.List(service, context.Api))
                    context.Printer.WriteLine(TerminalTextSanitizer.Sanitize($"{service.Name}: {address}"));
            }

            var hasUrls = status.Stacks[0].Services.Any(service => service.Urls.Count > 0);
            var problems = status.Conditions.Where(c =>
                c.Stack == stack || (hasUrls && c.Type == ConditionType.IngressBlocked)
            );
            foreach (var problem in problems)
                context.Printer.WriteWarning($"{problem.Subject}: {problem.Message} {problem.Fix}");
            if (status.TokenExpiresAt is { } expiry)
                context.Printer.WriteWarning(
                    $"The token of this deploy expires at {expiry:u}. Replace it: gantry token create NAME"
                );
        }
        catch (CliException)
        {
            // The deploy has succeeded all the same.
        }
    }

    // Known only after a container was created, so the response to the change could not include them.
    private void PrintWarnings(Deployment? last)
    {
        PrintWarnings([new WarningGroup("engine", last?.EngineWarnings ?? [])]);
        foreach (
            var service in last?.Services.Where(s => s is { State: DeploymentState.Succeeded, Blocked: not null }) ?? []
        )
            context.Printer.WriteWarning($"{last!.Stack}_{service.Service}: {service.Blocked}");
        foreach (var service in last?.Services.Where(s => s.IsJudgedByRequests == false && !context.IsQuiet) ?? [])
            context.Printer.WriteNote(
                $"{last!.Stack}_{service.Service} was not judged by its requests, because too few came."
            );
    }

    private int ToExitCode(Deployment deployment) =>
        deployment.State switch
        {
            DeploymentState.Succeeded => ExitCode.Ok,
            DeploymentState.Superseded => throw new CliException(
                ExitCode.Conflict,
                deployment.Reason ?? $"Superseded by a later deployment of {deployment.Stack}.",
                $"List the deployments of the stack with: gantry deployment ls --filter stack={deployment.Stack}"
            ),
            DeploymentState.Failed => throw CreateFailureError(deployment),
            DeploymentState.Running or DeploymentState.Unrecognized => throw new CliException(
                ExitCode.Error,
                $"The server closed the event stream of deployment {deployment.Id.Value.Shown} before the deployment finished.",
                $"Follow the deployment again with: gantry deployment watch {deployment.Id.Value.Shown}"
            ),
            _ => throw new InvalidOperationException($"Unexpected deployment state: {deployment.State}."),
        };

    // The reason is the last line: that is what the end of a pipeline's log shows.
    private CliException CreateFailureError(Deployment deployment)
    {
        var services = deployment.Services.Where(s => s.State == DeploymentState.Failed).ToList();
        foreach (var service in services.Where(s => s.Blocked is not null && s.Service != deployment.FailedService))
            context.Printer.WriteNote($"{deployment.Stack}_{service.Service}: {service.Blocked}");

        // The output is often more useful than the exit code, and the container may be gone when the user checks.
        if (deployment.Failures.FirstOrDefault(f => f.Output is not null) is { Output: { } output } failure)
        {
            context.Printer.WriteNote(
                $"Last output of {failure.Task}{(failure.Node is { } node ? $" on node {node}" : "")}:"
            );
            foreach (var line in output.Split('\n'))
                context.Printer.WriteNote($"  {line}");
        }

        PrintKeptChanges(deployment);
        if ((services.Find(s => s.Service == deployment.FailedService) ?? services.FirstOrDefault()) is { } cause)
            context.Printer.WriteHint(
                $"Run gantry explain {deployment.Stack}_{cause.Service} to see why, and gantry deployment inspect {deployment.Id.Value.Shown} for every failed task."
            );
        var noun = DeploymentStateFormatter.GetNoun(deployment.Kind);
        return new CliException(
            ExitCode.DeploymentFailed,
            $"{char.ToUpperInvariant(noun[0])}{noun[1..]} of {DeploymentStateFormatter.FormatSubject(deployment)} failed: {deployment.Reason ?? $"see 'gantry deployment inspect {deployment.Id.Value.Shown}'."}"
        );
    }

    private void PrintKeptChanges(Deployment deployment)
    {
        foreach (var retained in deployment.KeptChanges.Where(k => k.Reason is not null))
            context.Printer.WriteNote($"{deployment.Stack}_{retained.Service} {retained.Describe()}");
        if (deployment.KeptChanges.Count > 0)
            context.Printer.WriteHint($"To roll back every service: gantry stack rollback {deployment.Stack}");
    }

    private async Task<CliException> CreateTimeoutErrorAsync(
        DeploymentId id,
        string stack,
        Deployment? last,
        TimeSpan limit,
        CancellationToken ct
    )
    {
        var unplaced = await FetchUnplacedTasksAsync(stack, ct);
        var waiting =
            unplaced.Count > 0
                ? unplaced.Select(t => $"{t.Name}: {t.Observed.Message}")
                : last?.Services.Where(s => s.Blocked is not null).Select(s => $"{stack}_{s.Service}: {s.Blocked}")
                    ?? [];
        return new CliException(
            unplaced.Count > 0 ? ExitCode.PlacementBlocked : ExitCode.TimedOut,
            $"Timed out after {AgeFormatter.FormatShort(limit)}: the {GetNoun(last)} of {(last is null ? stack : DeploymentStateFormatter.FormatSubject(last))} has not finished yet. It continues in the background.",
            $"Follow it with: gantry deployment watch {id.Value.Shown}"
        )
        {
            Details = [.. waiting],
        };
    }

    // Null until the first event has arrived.
    private static string GetNoun(Deployment? deployment) =>
        DeploymentStateFormatter.GetNoun(deployment?.Kind ?? DeploymentTrigger.Deploy);

    private async Task<IReadOnlyList<TaskItem>> FetchUnplacedTasksAsync(string stack, CancellationToken ct)
    {
        try
        {
            var tasks = await context.Api.CallAsync(TaskApi.List.WithQuery("stack", stack), ct);
            return
            [
                .. tasks.Items.Where(t =>
                    t.Observed.State == TaskState.Pending
                    && t.Node is null
                    && t.RestartsAt is null
                    && t.Observed is { Message.Length: > 0, IsQueued: false }
                ),
            ];
        }
        catch (CliException)
        {
            // The timeout is the important message, and does not depend on the server.
            return [];
        }
    }
}
