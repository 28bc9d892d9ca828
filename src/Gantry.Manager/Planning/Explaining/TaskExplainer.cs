using System.Globalization;
using Gantry.Manager.Reconcile;
using Gantry.Manager.Reconcile.Restarts;
using Gantry.Manager.Schedule;
using Gantry.Manager.Schedule.Scoring;
using Gantry.Manager.State;
using Gantry.Manager.Volumes;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Planning.Explaining;

/// <summary>Explains the state of a task. Pure; the caller adds its last log lines.</summary>
internal static class TaskExplainer
{
    // Every server is also a node: there is none only until its worker has connected.
    private const string NoNode = "The server's own worker has not connected yet. Check it with: gantry doctor";

    public static Explanation Of(Snapshot state, ServiceTask task, DateTimeOffset now)
    {
        if (task is { IsLive: true, State: < TaskState.Ready } && VolumeProblem.Find(state, task) is { } problem)
            return new Explanation(task.Name, task.StateWord, $"The task is waiting for its data. {problem.Reason}", TaskExplanationDetailCollector.Of(state, task, now), [], [], problem.Fix);
        return Explain(state, task, now);
    }

    private static Explanation Explain(Snapshot state, ServiceTask task, DateTimeOffset now)
    {
        var (summary, fix) = Reason(state, task, now);
        var placement = task is { WantsNode: true, NotBefore: null } ? PendingTaskScheduler.Explain(state, task, now) : null;
        var unplaced = placement as PlacementDecision.Unschedulable;
        var survey = task is { NodeId: not null, IsLive: true, Slot: > 0 } ? PendingTaskScheduler.Survey(state, task, now) : null;
        return new Explanation(
            task.Name,
            task.StateWord,
            unplaced is null ? summary : $"The task is waiting for a node: {unplaced.Summary}.",
            TaskExplanationDetailCollector.Of(state, task, now),
            unplaced is not null ? NodesOf(unplaced.Refusals) : survey is not null ? PlacementScoreExplainer.Of(survey, task) : [],
            [],
            unplaced is null ? fix : unplaced.SuggestedChange?.Text ?? NoNode);
    }

    internal static List<NodeFitResult> NodesOf(IEnumerable<PlacementRejection> refusals) =>
        [.. refusals.GroupBy(r => r.Node).Select(g => new NodeFitResult(g.Key, false, [.. g.Select(r => r.Reason)]))];

    private static (string Summary, string? Fix) Reason(Snapshot state, ServiceTask task, DateTimeOffset now)
    {
        if (task.HasEnded)
            return Ended(state, task);
        if (NodeLossTracker.UnheardOn(state, task) is { } node)
            return Unheard(state, task, node);
        if (task.NotBefore is { } due && due > now && task.State < TaskState.Assigned)
            return BacksOff(state, task, due, now);
        if (task.Desired >= DesiredTaskState.Shutdown)
            return Stops(state, task);
        if (task.Desired == DesiredTaskState.Ready)
            return Waits(state, task);
        if (task.State < TaskState.Assigned)
            return ("The task is waiting to be scheduled.", null);
        if (task.State < TaskState.Running)
            return OnItsWay(state, task);
        return task.IsCrashLooping && TaskExplanationDetailCollector.Predecessor(state, task) is { } last
            ? ($"The task is running, but it was restarted {task.RestartCount} times in a row. The previous task ended: {Sentence(last.Observed.Reason)}", TaskExitAdvisor.For(state, last))
            : Runs(state, task);
    }

    private static (string, string?) Ended(Snapshot state, ServiceTask task)
    {
        var next = Next(state, task);
        return task.State is TaskState.Failed or TaskState.Rejected || task.Observed.FailedItsCheck
            ? ($"The task failed: {Sentence(task.Observed.Reason)} {next}", TaskExitAdvisor.For(state, task))
            : ($"The task ended: {Sentence(task.Observed.Message)} {next}", null);
    }

    private static (string, string?) Unheard(Snapshot state, ServiceTask task, Node node)
    {
        var see = $"Check the node: gantry node inspect {node.Name}";
        var problem = $"Node {node.Name} has been {NodeWord(node.State)} since {node.StateSince:HH:mm:ss} UTC: {Sentence(node.Problem ?? "")}";
        if (task is { IsLost: false, Desired: <= DesiredTaskState.Running } && node.State is NodeState.Down or NodeState.EngineDown
            && state.Find(task.ServiceId) is { } service && LostTaskRetentionReason.Of(state, service) is { } tie)
        {
            return (
                $"The last known state of the task is {task.State.Word()}. It is waiting for node {node.Name}, which has been {NodeWord(node.State)} since {node.StateSince:HH:mm:ss} UTC. It is not replaced on another node, because {tie.Why}.",
                node.IsManager ? see : $"{see}. If the node is gone for good: gantry node rm {node.Name}");
        }

        var summary = task.IsLost
            ? $"The task was marked as lost at {task.LostAt:HH:mm:ss} UTC, but may still be running on its node. {problem} {Next(state, task)}"
            : $"The last known state of the task is {task.State.Word()}. {problem}";
        return (summary, see);
    }

    private static string NodeWord(NodeState state) => state switch
    {
        NodeState.Suspected => "unreachable",
        NodeState.Down => "down",
        NodeState.EngineDown => "without a working engine",
        NodeState.Incompatible => "running an unsupported version",
        NodeState.Ready or NodeState.Unknown or NodeState.Unrecognized => "unreachable",
        _ => throw new ArgumentOutOfRangeException(nameof(state), state, "No such state."),
    };

    private static string Next(Snapshot state, ServiceTask task)
    {
        var successor = state.TasksOf(task.ServiceId).LastOrDefault(t => t.IsLive && t.Slot == task.Slot && (t.Slot > 0 || t.NodeId == task.NodeId));
        return successor is null ? "The task has not been replaced." : $"Its replacement, task {successor.Id.Value.Shown}, is {successor.State.Word()}.";
    }

    private static (string, string?) BacksOff(Snapshot state, ServiceTask task, DateTimeOffset due, DateTimeOffset now)
    {
        var last = TaskExplanationDetailCollector.Predecessor(state, task);
        var why = last is null ? "the previous task failed" : $"the previous task ended: {Sentence(last.Observed.Reason)}";
        var wait = Math.Ceiling((due - now).TotalSeconds);
        return ($"The task restarts in {wait:0} s (restart {task.RestartCount} in a row), because {why}", last is null ? null : TaskExitAdvisor.For(state, last));
    }

    private static (string, string?) Stops(Snapshot state, ServiceTask task) => task.Observed.FailedItsCheck
        ? ($"{Sentence(task.Observed.Reason)} The task is being stopped for this reason.", TaskExitAdvisor.For(state, task))
        : ("The task is being stopped.", null);

    private static (string, string?) Waits(Snapshot state, ServiceTask task)
    {
        if (state.Find(task.ServiceId) is { } service && ServiceStartPrerequisiteCheck.Waiting(state, service) is { } waiting)
        {
            var blocking = service.Spec.DependsOn.Select(d => d.Service).FirstOrDefault(d => waiting.Contains(d, StringComparison.Ordinal));
            return ($"The task is {waiting}.", blocking is null ? null : $"To see why: gantry explain {task.Stack}_{blocking}");
        }

        var old = state.TasksOf(task.ServiceId).FirstOrDefault(t => t.Id != task.Id && t.Slot == task.Slot && !t.HasEnded);
        return old is null
            ? ("The task is being prepared.", null)
            : ($"The task is waiting for the previous task {old.Id.Value.Shown} to end, so that they never run at the same time.", null);
    }

    private static (string, string?) OnItsWay(Snapshot state, ServiceTask task)
    {
        var node = task.NodeId is { } id ? state.Find(id) : null;
        if (node is null)
            return ("The node of this task was removed.", null);
        if (node.State != NodeState.Ready)
            return ($"The task's node {node.Name} is unreachable.", "Check the node: gantry node ls");
        if (task is { State: TaskState.Ready, RunsSharedPreStart: null }
            && state.TasksOf(task.ServiceId).FirstOrDefault(t => t is { RunsSharedPreStart: true, State: < TaskState.Running }) is { } first)
        {
            return ($"The task is waiting for {first.Name} to finish pre_start.", $"To see its progress: gantry explain {first.Name}");
        }

        if (task.Observed.PullingSince is { } since)
            return ($"Node {node.Name} has been pulling the image since {since:HH:mm:ss} UTC: {Sentence(task.Observed.Message)}", ImagePullFailureAdvisor.For(state, task, node));
        return ($"Node {node.Name} accepted the task at {task.Observed.At:HH:mm:ss} UTC: {Sentence(task.Observed.Message)}", null);
    }

    private static (string, string?) Runs(Snapshot state, ServiceTask task) => task.Observed.Health switch
    {
        TaskHealth.Healthy => ("The task is running and healthy.", null),
        TaskHealth.None => ("The task is running; it has no health check.", null),
        TaskHealth.Starting => NotHealthyYet(state, task),
        TaskHealth.Unhealthy => ($"The task is unhealthy and about to be replaced. {Sentence(task.Observed.Reason)}", HealthCheckAdvisor.For(state, task)),
        TaskHealth.Unrecognized => ("The task is running; this version of Gantry does not know its health state.", null),
        _ => throw new ArgumentOutOfRangeException(nameof(task), task.Observed.Health, "No such health."),
    };

    private static (string, string?) NotHealthyYet(Snapshot state, ServiceTask task)
    {
        if (task.Observed.HealthWords is { } words)
            return ($"The task is running, but its health check has not passed yet: {Sentence(words)}", HealthCheckAdvisor.For(state, task));
        return TaskExplanationDetailCollector.Predecessor(state, task) is { } last && last.Observed.FailedItsCheck
            ? ($"The task is running, but its health check has not passed yet. The previous task ended: {Sentence(last.Observed.Reason)}", HealthCheckAdvisor.For(state, task))
            : ("The task is running, but its health check has not passed yet.", null);
    }

    internal static string Sentence(string message) => message.Length == 0 ? "the reason is unknown." : message.TrimEnd('.') + ".";
}

/// <summary>The numbers behind an explanation. Pure.</summary>
internal static class TaskExplanationDetailCollector
{
    public const string LastExit = "last exit";
    public const string EngineWarning = "engine warning";

    private const int LongestOutput = 1_000;

    public static IReadOnlyList<ExplanationDetail> Of(Snapshot state, ServiceTask task, DateTimeOffset now)
    {
        var ended = task.HasEnded ? task : Predecessor(state, task);
        (string Name, string? Value)[] facts =
        [
            ("node", task.NodeId is { } id ? state.Find(id)?.Name ?? id.ToString() : null),
            ("image", state.FindRevision(task.ServiceId, task.Revision)?.Container.Image),
            .. Times(task, now),
            .. ended is null ? [] : Ends(ended, now),
            .. Health(task, ended),
            .. task.Observed.EngineWarnings.Select(w => (EngineWarning, (string?)w)),
        ];
        return [.. facts.Where(f => f.Value is { Length: > 0 }).Select(f => new ExplanationDetail(f.Name, f.Value ?? ""))];
    }

    /// <summary>The newest task of the slot that has ended.</summary>
    public static ServiceTask? Predecessor(Snapshot state, ServiceTask task) =>
        state.TasksOf(task.ServiceId)
            .Where(t => t.Id != task.Id && t.HasEnded && t.Slot == task.Slot && (t.Slot > 0 || t.NodeId == task.NodeId))
            .MaxBy(t => (t.EndedAt ?? t.CreatedAt, t.RestartCount));

    private static IEnumerable<(string, string?)> Times(ServiceTask task, DateTimeOffset now)
    {
        if (task is { HasEnded: false, Observed: { PullingSince: { } begun, At: var heard } })
        {
            yield return ("pull", $"for {Words(now - begun)}, since {begun:yyyy-MM-ddTHH:mm:ssZ}");
            yield return ("last progress", $"{Words(now - heard)} ago: {task.Observed.Message}");
        }

        if (task is { IsInService: true, InServiceSince: { } since })
            yield return ("ready", $"for {Words(now - since)}");
        if (task.RestartCount > 0)
            yield return ("restarts in a row", $"{task.RestartCount}");
        if (task.NotBefore is { } due && due > now)
            yield return ("not before", $"{due:yyyy-MM-ddTHH:mm:ssZ}");
    }

    private static IEnumerable<(string, string?)> Ends(ServiceTask ended, DateTimeOffset now)
    {
        yield return (LastExit, ExitOf(ended, now));
        if (ended.Observed.OomKilled)
            yield return ("out of memory", "yes");
    }

    private static IEnumerable<(string, string?)> Health(ServiceTask task, ServiceTask? ended)
    {
        if (task.Observed.Health != TaskHealth.None)
            yield return ("health", task.Observed.Health.ToString().ToLowerInvariant());
        yield return ("health output", Short(task.Observed.HealthOutput ?? ended?.Observed.HealthOutput));
    }

    private static string ExitOf(ServiceTask ended, DateTimeOffset now)
    {
        var code = ended.Observed.ExitCode is { } exit ? $"code {exit}" : ended.State.Word();
        var ago = ended.EndedAt is { } at ? $", {Words(now - at)} ago" : "";
        return $"{code}{ago}: {ended.Observed.Reason}";
    }

    private static string Words(TimeSpan span) => span switch
    {
        { TotalSeconds: < 90 } => $"{Math.Max(0, span.TotalSeconds):0} s",
        { TotalMinutes: < 90 } => $"{span.TotalMinutes:0} min",
        { TotalHours: < 36 } => $"{span.TotalHours:0} h",
        _ => $"{span.TotalDays:0} days",
    };

    private static string? Short(string? text) => text is { Length: > LongestOutput } ? text[..LongestOutput] + "…" : text?.Trim();
}

/// <summary>The score table that explains where a task was placed: the nodes that fit, best first, then a few that do not.</summary>
internal static class PlacementScoreExplainer
{
    private const int MostScored = 10;
    private const int MostRefusing = 10;

    public static List<NodeFitResult> Of(NodeRanking survey, ServiceTask task)
    {
        var own = survey.Scores.FirstOrDefault(s => s.NodeId == task.NodeId);
        var shown = survey.Scores.Take(MostScored).ToList();
        if (own is not null && !shown.Contains(own))
            shown.Add(own);
        var refusing = TaskExplainer.NodesOf(survey.Refusals.OrderBy(r => r.NodeId == task.NodeId ? 0 : 1)).Take(MostRefusing);
        return [.. shown.Select(s => Scored(s, survey.Strategy, task)), .. refusing];
    }

    private static NodeFitResult Scored(NodeScore score, SchedulingStrategy strategy, ServiceTask task) =>
        new(score.Node, true, []) { HasTask = score.NodeId == task.NodeId, Score = [.. Facts(score, strategy)] };

    private static IEnumerable<ExplanationDetail> Facts(NodeScore score, SchedulingStrategy strategy)
    {
        foreach (var branch in score.Branches)
            yield return new ExplanationDetail(branch.Property, $"{(branch.Value.Length > 0 ? branch.Value : "-")}: {branch.Tasks}");
        if (score.Wished is { } wished)
            yield return new ExplanationDetail("wished", Number(wished));
        var failures = new ExplanationDetail("failures", score.IsTroubled ? $"{score.RecentFailures}, avoided" : Number(score.RecentFailures));
        IEnumerable<ExplanationDetail> own = strategy switch
        {
            SchedulingStrategy.Spread or SchedulingStrategy.Unrecognized =>
                [new("of service", Number(score.ServiceTasks)), failures, new("reserved", Share(score.ReservedShare)), new("tasks", Number(score.Tasks))],
            SchedulingStrategy.Binpack => [new("reserved with it", Share(score.HeldShareAfter)), new("tasks", Number(score.Tasks)), failures],
            SchedulingStrategy.RoundRobin => [new("turn", Number(score.Turn ?? 0)), failures],
            SchedulingStrategy.Epvm =>
                [new("memory cost", Cost(score.Epvm?.Memory)), new("cpu cost", Cost(score.Epvm?.Cpu)), new("cost", Cost(score.Epvm?.Total)), failures],
            _ => throw new ArgumentOutOfRangeException(nameof(strategy), strategy, "No such strategy."),
        };
        foreach (var fact in own)
            yield return fact;
        yield return new ExplanationDetail("image", score.HasImage ? "here" : "-");
    }

    private static string Number(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Share(double share) => string.Create(CultureInfo.InvariantCulture, $"{share * 100:0.#} %");

    private static string Cost(double? cost) => (cost ?? 0).ToString("0.0000", CultureInfo.InvariantCulture);
}
