using System.Globalization;
using System.Text;
using Gantry.Compose;
using Gantry.Manager.Changes;
using Gantry.Manager.Dispatch;
using Gantry.Manager.Features.Apps.Deployments;
using Gantry.Manager.Features.Apps.Jobs;
using Gantry.Manager.Features.Apps.Services;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Cluster.Administration;
using Gantry.Manager.Features.Cluster.Nodes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Conditions;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Endpoints;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Planning.Explaining;
using Gantry.Orchestration.Planning.Rebalancing;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Testing;
using Gantry.Wire;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Scenarios;

/// <summary>
/// A whole cluster in one process, with the real store and reconcilers, a manual clock, and simulated workers
/// controlled by image names.
/// </summary>
internal sealed class ScenarioCluster : IAsyncDisposable
{
    private const long Gibibyte = 1L << 30;

    private readonly ManualTime _time = new();
    private readonly IdGenerator _ids = IdGenerator.CreateSeeded(1);
    private readonly StateStore _store;
    private readonly ScenarioWorkers _workers;
    private readonly IncrementalAssignmentChecker _assignments = new();
    private readonly ScenarioVolumes _volumes;
    private readonly HashSet<string> _silent = [];
    private ScenarioManager _manager;

    private ScenarioCluster(StateStore store)
    {
        _store = store;
        _manager = new ScenarioManager(store, _ids, _time);
        _workers = new ScenarioWorkers(
            store,
            _time,
            () => _manager.Inbox,
            node => store.Current.Find(node) is { } existing && !_silent.Contains(existing.Name)
        );
        _volumes = new ScenarioVolumes(store, _ids, () => Now, _silent);
    }

    public Snapshot State => _store.Current;

    /// <summary>Called with the state after each decision, and after the workers have followed it.</summary>
    public Action<Snapshot>? Seen { get; set; }

    /// <summary>
    /// If set, the manager is replaced by a new one after each round that changed the state; called with that state.
    /// </summary>
    public Action<Snapshot>? BeforeRestart { get; set; }

    public ScenarioWorkers Workers => _workers;

    public DateTimeOffset Now => _manager.Clock.GetUtcNow();

    /// <param name="limits">The transaction limits, or null for those of the memory backend.</param>
    public static async Task<ScenarioCluster> StartAsync(CancellationToken ct, CommitSizeLimits? limits = null)
    {
        var time = new ManualTime();
        var store = await StateStore.OpenAsync(
            new MemoryBackend(limits),
            IdGenerator.CreateSeeded(0),
            time,
            NullLogger<StateStore>.Instance,
            ct
        );

        // No loop makes backups here, so a database's upgrade would wait for ever.
        await store.UpdateAsync(tx => tx.Put(new BackupSettings { VolumeSchedule = BackupSettings.Off }), ct);
        return new ScenarioCluster(store);
    }

    /// <param name="body">Indented lines below the command.</param>
    /// <returns>What the command shows; empty for one that only acts.</returns>
    public async Task<string> RunAsync(string command, string body, CancellationToken ct)
    {
        var words = command.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        switch (words)
        {
            case ["nodes", var count]:
                await AddNodesAsync(int.Parse(count, CultureInfo.InvariantCulture), ct);
                return "";
            case ["deploy", var stack]:
                await DeployAsync(stack, body, ct);
                return "";
            case ["remove", var stack]:
                await _store.UpdateAsync(tx => PutStack(tx, stack, s => s with { IsRemoved = true }), ct);
                await SettleAsync(ct);
                return "";
            case [("stop" or "start" or "pause" or "resume" or "promote" or "abort") and var verb, var stack]
                when !stack.Contains('_'):
                await RunStackStepAsync(verb, stack, ct);
                return "";
            case [
                (
                    "drain"
                    or "activate"
                    or "hold"
                    or "release"
                    or "silence"
                    or "hear"
                    or "rm"
                    or "label"
                    or "disk"
                    or "architecture"
                )
                and var verb,
                .. var rest,
            ]:
                await RunNodeStepAsync(verb, rest, ct);
                return "";
            case ["scale", var service, var count]:
                var id = State.Services.Single(s => s.FullName == service).Id;
                await ChangeAsync(
                    context =>
                        ScaleServiceOperation.Apply(
                            context,
                            id,
                            int.Parse(count, CultureInfo.InvariantCulture),
                            ServiceEtagPrecondition.None
                        ),
                    ct
                );
                return "";
            case ["rebalance", .. var rest]:
                return await RebalanceAsync(rest, ct);
            case [("advance" or "away" or "clock") and var verb, var span]:
                await PassAsync(verb, ParseSeconds(span), ct);
                return "";
            case ["exit", var task, var code, .. var node]:
                await _workers.ExitAsync(
                    task,
                    int.Parse(code, CultureInfo.InvariantCulture),
                    node.FirstOrDefault(),
                    ct
                );
                await SettleAsync(ct);
                return "";
            case ["health", var task, var health, .. var output]:
                await _workers.SetHealthAsync(
                    task,
                    Enum.Parse<TaskHealth>(health, ignoreCase: true),
                    string.Join(' ', output),
                    ct
                );
                await SettleAsync(ct);
                return "";
            default:
                return await RunReleaseCommandAsync(words, ct);
        }
    }

    /// <summary>
    /// Dumps the full state and history, including IDs, so that any differing decision changes the text.
    /// </summary>
    public async Task<string> TraceAsync(CancellationToken ct)
    {
        var state = _store.Current;
        var trace = new StringBuilder($"{state.Revision}\n");
        foreach (
            var line in state
                .Tasks.Select(JsonWithoutDefaults.Write)
                .Concat(state.Services.Select(JsonWithoutDefaults.Write))
                .Concat(state.Deployments.Select(JsonWithoutDefaults.Write))
        )
            trace.Append(line).Append('\n');
        foreach (var happened in await _store.ReadEventsAsync(new(default, 1_000), ct))
            trace.Append(JsonWithoutDefaults.Write(new EventBatch(0, [happened.Event]))).Append('\n');
        return trace.ToString();
    }

    public ValueTask DisposeAsync()
    {
        _manager.Dispose();
        return _store.DisposeAsync();
    }

    private async Task<string> RunReleaseCommandAsync(string[] words, CancellationToken ct)
    {
        switch (words)
        {
            case ["rollback", var stack, .. var options]:
                return await RollBackAsync(stack, options, ct);
            case ["restart", var service]:
                var id = State.Services.Single(s => s.FullName == service).Id;
                await ChangeAsync(
                    context => RestartServiceOperation.Apply(context, id, ServiceEtagPrecondition.None),
                    ct
                );
                return "";
            case ["kill", var task, var version]:
                await _workers.KillAsync(task, int.Parse(version.TrimStart('v'), CultureInfo.InvariantCulture), ct);
                await SettleAsync(ct);
                return "";
            case ["show", "slots"]:
                return FormatSlots();
            case ["show", "result", var stack]:
                return FormatResult(stack);
            default:
                return await ShowAsync(words, ct);
        }
    }

    private async Task<string> ShowAsync(string[] words, CancellationToken ct) =>
        words switch
        {
            ["show", "tasks"] => FormatTasks(),
            ["show", "nodes"] => Nodes(),
            ["show", "names"] => Names(),
            ["show", "networks"] => Networks(),
            ["show", "deployments"] => Deployments(),
            ["show", "deployment", var stack] => LastDeployment(stack),
            ["show", "runs"] => Runs(),
            [("run" or "cancel" or "suspend" or "resume") and var verb, var service] => await RunJobStepAsync(
                verb,
                service,
                ct
            ),
            ["show", "events"] => await EventsAsync(ct),
            ["volume", .. var rest] => await RunVolumeCommandAsync(rest, ct),
            ["explain", var service] => Explain(service),
            ["leaving", var node] => Leaving(node),
            _ => throw new InvalidOperationException($"No such scenario command: {string.Join(' ', words)}"),
        };

    private async Task<string> RunVolumeCommandAsync(string[] words, CancellationToken ct)
    {
        var answer = await _volumes.RunAsync(words, ct);
        await SettleAsync(ct);
        return answer;
    }

    private async Task AddNodesAsync(int count, CancellationToken ct) =>
        await _store.UpdateAsync(
            tx =>
            {
                for (var i = 1; i <= count; i++)
                {
                    var properties = new ReportedNodeProperties(
                        "linux",
                        "amd64",
                        "20.10.24",
                        "1.41",
                        4,
                        8 * Gibibyte,
                        100 * Gibibyte
                    );
                    tx.Put(
                        new Node(
                            _ids.CreateNodeId(),
                            $"n{i}",
                            NodeState.Ready,
                            NodeAvailability.Active,
                            $"10.0.0.{i}",
                            properties,
                            i,
                            Now
                        )
                        {
                            KeyHash = $"key{i}",
                            Mesh = new WireGuardIdentity($"key{i}", 51820),
                        }
                    );
                }

                return count;
            },
            ct
        );

    private async Task DeployAsync(string stack, string compose, CancellationToken ct)
    {
        var bundle = new Bundle([new BundleFile("compose.yaml", compose)], [], new Dictionary<string, string>(), [])
        {
            ProjectDirectory = "/project",
        };
        var result = ComposeReader.Read(stack, bundle);
        var spec = Assert.IsType<ComposeReadResult.ValidStack>(result).Stack;
        await _store.UpdateAsync(
            tx =>
            {
                var from = tx.State.FindStack(stack)?.Revision ?? 0;
                var now = Now;
                tx.Put(new StackRevision(stack, from + 1, [], spec.Services, spec.Networks, spec.Volumes, now, "ana"));
                tx.Put(
                    new Deployment(
                        _ids.CreateDeploymentId(),
                        stack,
                        null,
                        DeploymentTrigger.Deploy,
                        from,
                        from + 1,
                        DeploymentState.Running,
                        "ana",
                        now
                    )
                );
                return PutStack(tx, stack, s => s with { Revision = from + 1 });
            },
            ct
        );
        await SettleAsync(ct);
    }

    private async Task RunStackStepAsync(string verb, string stack, CancellationToken ct)
    {
        if (verb is "stop" or "start")
        {
            await ChangeAsync(
                context =>
                    verb == "stop"
                        ? StopStackOperation.Stop(context, stack, [], StackEtagPrecondition.None)
                        : StopStackOperation.Start(context, stack, [], StackEtagPrecondition.None),
                ct
            );
            return;
        }

        var deployment = _store.Current.GetDeployments(stack).Last(d => d.Service is null).Id;
        await _store.UpdateAsync(
            tx =>
                RolloutControlOperation.Apply(
                    tx,
                    deployment,
                    Enum.Parse<RolloutAction>(verb, ignoreCase: true),
                    StackEtagPrecondition.None,
                    new Actor("ana"),
                    Now
                ),
            ct
        );
        await SettleAsync(ct);
    }

    /// <param name="options">A revision, and <c>run-jobs</c>.</param>
    /// <returns>The warnings of the command, or why it was rejected.</returns>
    private async Task<string> RollBackAsync(string stack, string[] options, CancellationToken ct)
    {
        var revision = options
            .Where(o => o != "run-jobs")
            .Select(o => (int?)int.Parse(o, CultureInfo.InvariantCulture))
            .FirstOrDefault();

        var outcome = await _store.UpdateAsync(
            tx =>
                RollBackStackOperation.Apply(
                    new ChangeContext(tx, new Actor("ana"), Now, _ids),
                    new StackAdmissionChecks([]),
                    new(stack, revision, options.Contains("run-jobs"), []),
                    StackEtagPrecondition.None,
                    new Caller("ana", AccessLevel.Operate)
                ),
            ct
        );
        await SettleAsync(ct);
        return outcome is StackChangeOutcome.Rejected(var reason)
            ? $"{reason}\n"
            : string.Concat(outcome.Warnings.Select(w => $"{w}\n"));
    }

    private async Task ChangeAsync(Func<ChangeContext, StackChangeOutcome> apply, CancellationToken ct)
    {
        Assert.IsType<StackChangeOutcome.DeploymentStarted>(
            await _store.UpdateAsync(tx => apply(new ChangeContext(tx, new Actor("ana"), Now, _ids)), ct)
        );
        await SettleAsync(ct);
    }

    private Task UpdateNodeAsync(string name, NodeUpdateRequest request, CancellationToken ct) =>
        ChangeNodeAsync(
            name,
            (tx, id) =>
                UpdateNodeSettingsOperation.Apply(tx, id, request, NodeEtagPrecondition.None, new Actor("ana"), Now),
            ct
        );

    private async Task ChangeNodeAsync(string name, Func<Transaction, NodeId, Node> apply, CancellationToken ct)
    {
        var id = _store.Current.Nodes.Single(n => n.Name == name).Id;
        await _store.UpdateAsync(tx => apply(tx, id), ct);
        await SettleAsync(ct);
    }

    /// <summary>Submits a node report as a worker would.</summary>
    private async Task ReportAsync(string name, Func<NodeReport, NodeReport> say, CancellationToken ct)
    {
        var node = _store.Current.Nodes.Single(n => n.Name == name);
        var images = _store
            .Current.GetTasksOnNode(node.Id)
            .Where(t => t.Observed.ContainerId is not null)
            .Select(t => _store.Current.FindRevision(t.ServiceId, t.Revision)!)
            .Select(r => new NodeImage(r.ImageIdentity ?? r.Container.Image, Bytes: 1)
            {
                Tags = [ImageReferenceParser.ToFamiliarName(r.Container.Image)],
            });
        var report = new NodeReport(node.Id, node.Facts, node.Usage, EngineProblem: null)
        {
            Images = [.. images.DistinctBy(i => i.Id)],
        };
        await new NodeRecordUpdater(_store, _manager.Clock).ApplyReportAsync(say(report), ct);
        await SettleAsync(ct);
    }

    private static ConflictingPort GetHeldPort(string service, string port, string holder) =>
        service.Split('_') is [var stack, var name] && port.Split('/') is [var number, var protocol]
            ? new ConflictingPort(stack, name, int.Parse(number, CultureInfo.InvariantCulture), protocol, holder)
            : throw new InvalidOperationException($"Write stack_service and port/protocol, not {service} {port}.");

    private bool PutStack(Transaction tx, string name, Func<Stack, Stack> change)
    {
        var now = Now;
        tx.Put(change(tx.State.FindStack(name) ?? new Stack(name, 0, 0, now, now, "ana")));
        return true;
    }

    private async Task PassAsync(string verb, double seconds, CancellationToken ct)
    {
        switch (verb)
        {
            case "away":
                // Simulate a manager that is down for this long.
                _time.Advance(TimeSpan.FromSeconds(seconds));
                RestartManager();
                break;
            case "clock":
                _time.SetClock(TimeSpan.FromSeconds(seconds));
                break;
            default:
                await AdvanceAsync(seconds, ct);
                return;
        }

        await SettleAsync(ct);
    }

    private void RestartManager()
    {
        _manager.Dispose();
        _manager = new ScenarioManager(_store, _ids, _time);
    }

    private async Task AdvanceAsync(double seconds, CancellationToken ct)
    {
        // Advance in steps, so that timed actions happen when they are due.
        for (var left = seconds; left > 0; left -= 0.5)
        {
            _time.Advance(TimeSpan.FromSeconds(Math.Min(0.5, left)));
            await SettleAsync(ct);
        }
    }

    private void Observe()
    {
        _assignments.Check(_store.Current);
        Seen?.Invoke(_store.Current);
    }

    /// <summary>Runs reconcile rounds and workers until the state stops changing.</summary>
    private async Task SettleAsync(CancellationToken ct)
    {
        for (var round = 0; round < 200; round++)
        {
            var before = _store.Current.Revision;
            await _manager.ListenAsync(_silent, ct);
            await _manager.Rounds.DecideAsync(ct);
            Observe();
            await _volumes.StepAsync(ct);
            await _workers.StepAsync(ct);
            Observe();
            if (_store.Current.Revision != before)
            {
                // As in a real cluster, where no two rounds see the same time.
                _time.Advance(TimeSpan.FromMilliseconds(1));
                if (BeforeRestart is not null)
                {
                    BeforeRestart(_store.Current);
                    RestartManager();
                }

                continue;
            }

            await _manager.Rounds.AssertNothingWasMissedAsync(ct);
            return;
        }

        throw new InvalidOperationException(
            $"The cluster does not come to rest: two rules undo each other.\n{FormatTasks()}"
        );
    }

    private async Task RunNodeStepAsync(string verb, string[] words, CancellationToken ct)
    {
        switch (verb)
        {
            case "silence":
                _silent.UnionWith(words);
                break;
            case "hear":
                _silent.ExceptWith(words);
                await SettleAsync(ct);
                break;
            case "rm":
                await ChangeNodeAsync(
                    words[0],
                    (tx, id) =>
                        RemoveNodeOperation.Apply(
                            tx,
                            id,
                            force: false,
                            NodeEtagPrecondition.None,
                            new Actor("ana"),
                            Now
                        ),
                    ct
                );
                break;
            case "label":
                var labels = words[1..].Select(l => l.Split('=')).ToDictionary(l => l[0], l => l[1]);
                await UpdateNodeAsync(words[0], new NodeUpdateRequest(LabelAdd: labels), ct);
                break;
            case "architecture":
                await ReportAsync(words[0], r => r with { Facts = r.Facts with { Architecture = words[1] } }, ct);
                break;
            case "hold":
                await ReportAsync(
                    words[0],
                    r => r with { HeldPorts = [GetHeldPort(words[1], words[2], string.Join(' ', words[3..]))] },
                    ct
                );
                break;
            case "release":
                await ReportAsync(words[0], r => r with { HeldPorts = [] }, ct);
                break;
            case "disk":
                var used = long.Parse(words[1].TrimEnd('%'), CultureInfo.InvariantCulture) * Gibibyte;
                await ReportAsync(words[0], r => r with { Usage = r.Usage with { DiskUsedBytes = used } }, ct);
                break;
            default:
                await UpdateNodeAsync(
                    words[0],
                    new NodeUpdateRequest(verb == "drain" ? NodeAvailability.Drain : NodeAvailability.Active)
                    {
                        Force = words is [_, "force"],
                    },
                    ct
                );
                break;
        }
    }

    private string Nodes() =>
        string.Concat(
            _store
                .Current.Nodes.OrderBy(n => n.Name, StringComparer.Ordinal)
                .Select(n =>
                    $"{n.Name} {n.State.ToString().ToLowerInvariant()}{((n.Problem ?? NodeConditions.Derive(State, n).Find(c => c.Type == ConditionType.DiskFilling)?.Message) is { } problem ? $": {problem}" : "")}\n"
                )
        );

    public string FormatTasks()
    {
        var state = _store.Current;
        var lines = new StringBuilder();
        foreach (
            var task in state
                .Tasks.OrderBy(t => t.Name, StringComparer.Ordinal)
                .ThenBy(t => t.CreatedAt)
                .ThenBy(t => t.Revision)
                .ThenBy(t => t.RestartCount)
        )
        {
            var node = task.NodeId is { } id ? state.Find(id)?.Name : "-";
            var health =
                task.Observed.Health == TaskHealth.None ? "" : $" {task.Observed.Health.ToString().ToLowerInvariant()}";
            var wait = task.NotBefore is { } due && due > Now ? $" in {(due - Now).TotalSeconds:0.#}s" : "";
            var name = task.Slot > 0 ? task.Name : $"{task.Stack}_{task.Service}";
            lines.Append(
                CultureInfo.InvariantCulture,
                $"{name} v{task.Revision} {node} {task.Desired.ToString().ToLowerInvariant()}/{task.State.ToDisplayString()}{health}{(task.IsLost ? " lost" : "")}{wait}"
            );
            lines.Append(task.State is TaskState.Running or TaskState.Ready ? "\n" : $": {task.Observed.Message}\n");
        }

        return lines.ToString();
    }

    /// <summary>The live tasks of each service: slot, revision, and the state unless it is running.</summary>
    private string FormatSlots() =>
        string.Concat(
            from service in State.Services.OrderBy(s => s.FullName, StringComparer.Ordinal)
            let live = State.GetTasks(service.Id).Where(t => t.IsLive).OrderBy(t => t.Slot).ThenBy(t => t.Revision)
            let slots = live.Select(t =>
                $" {t.Slot}=v{t.Revision}{(t.State == TaskState.Running ? "" : $"({t.State.ToDisplayString()})")}"
            )
            select $"{service.FullName} at v{service.Revision}:{string.Concat(slots)}\n"
        );

    private static string FormatState(Deployment deployment) =>
        deployment.IsWatched() ? "live" : deployment.State.ToString().ToLowerInvariant();

    /// <summary>The last deployment of the whole stack, as the command that waits for it reports it.</summary>
    private string FormatResult(string stack)
    {
        var deployment = State.GetDeployments(stack).Last(d => d.Service is null);
        var reason = deployment.Reason is null ? "" : $": {deployment.Reason}";
        var notes = deployment
            .Services.Where(s => s.Blocked is not null && deployment.State != DeploymentState.Failed)
            .Select(s => $"  {s.Service}: {s.Blocked}\n");
        var retained = deployment.KeptChanges.Select(k => $"  {k.Service} {k.Describe()}\n");
        return $"{FormatState(deployment)}{reason}\n{string.Concat(notes.Concat(retained))}";
    }

    /// <summary>Lists each network with its subnet on each node.</summary>
    private string Networks()
    {
        var state = _store.Current;
        return string.Concat(
            state
                .Networks.OrderBy(n => n.Name, StringComparer.Ordinal)
                .Select(n =>
                    $"{n.Name} {string.Join(' ', n.Subnets.Select(s => $"{state.Find(s.Key)?.Name}={s.Value}"))}{(n.IsRemoved ? " removed" : "")}\n"
                )
        );
    }

    private string Names()
    {
        var state = _store.Current;
        var names = ServiceRoutingTables.Build(state).Names;
        var lines = new StringBuilder();
        foreach (var service in state.Services.OrderBy(s => s.FullName, StringComparer.Ordinal))
        {
            var known = names
                .GetEndpoints($"{service.Stack}_default")
                .Single(s => s.Service == service.Name)
                .Replicas.Select(r => r.Address)
                .ToHashSet();
            var tasks = state.GetTasks(service.Id).Where(t => t.Observed.Addresses.Any(a => known.Contains(a.Address)));
            lines.Append(
                CultureInfo.InvariantCulture,
                $"{service.FullName}: {string.Join(", ", tasks.OrderBy(t => t.Slot).ThenBy(t => t.Revision).Select(t => $"{t.Slot} v{t.Revision}"))}\n"
            );
        }

        return lines.ToString();
    }

    private async Task<string> RunJobStepAsync(string verb, string fullName, CancellationToken ct)
    {
        var id = _store.Current.Services.Single(s => s.FullName == fullName).Id;
        var rejection = await _store.UpdateAsync(
            tx =>
            {
                var context = new ChangeContext(tx, new Actor("ana"), Now, _ids);
                return verb == "run"
                        ? DescribeRejection(() => JobOperations.Run(context, id, ServiceEtagPrecondition.None))
                    : verb == "cancel"
                        ? DescribeRejection(() => JobOperations.Cancel(context, id, null, ServiceEtagPrecondition.None))
                    : DescribeRejection(() =>
                        JobOperations.Suspend(context, id, verb == "suspend", ServiceEtagPrecondition.None)
                    );
            },
            ct
        );
        await SettleAsync(ct);
        return rejection;
    }

    private static string DescribeRejection(Action change)
    {
        try
        {
            change();
            return "";
        }
        catch (ApiProblemException ex)
        {
            return $"{ex.Message}\n";
        }
    }

    private string Runs() =>
        string.Concat(
            from service in _store.Current.Services.OrderBy(s => s.FullName, StringComparer.Ordinal)
            from run in _store.Current.GetRuns(service.Id)
            let due = run.ScheduledFor is { } timestamp ? $" for {timestamp:HH:mm}" : ""
            select $"{run.Name} v{run.Revision} {run.Trigger.ToString().ToLowerInvariant()}{due} {run.State.ToString().ToLowerInvariant()} {run.Succeeded}/{run.Wanted}{(run.Reason is null ? "" : $": {run.Reason}")}\n"
        );

    private string Deployments()
    {
        var lines = new StringBuilder();
        foreach (
            var deployment in _store
                .Current.Deployments.OrderBy(d => d.Stack, StringComparer.Ordinal)
                .ThenBy(d => d.ToRevision)
        )
        {
            lines.Append(
                CultureInfo.InvariantCulture,
                $"{deployment.Stack} {deployment.FromRevision}->{deployment.ToRevision} {FormatState(deployment)}"
            );
            lines.Append(deployment.Reason is null ? "\n" : $": {deployment.Reason}\n");
            foreach (var service in deployment.Services)
                lines.Append(
                    CultureInfo.InvariantCulture,
                    $"  {service.Service} {service.Done}/{service.Wanted}{(service.Blocked is null ? "" : $" ({service.Blocked})")}\n"
                );
            foreach (var warning in deployment.EngineWarnings)
                lines.Append(CultureInfo.InvariantCulture, $"  {warning}\n");
        }

        return lines.ToString();
    }

    private string LastDeployment(string stack)
    {
        var deployment = State.GetDeployments(stack).Last();
        var lines = new StringBuilder(
            $"{FormatState(deployment)}, allows: {(deployment.AllowedActions.Count > 0 ? string.Join(", ", deployment.AllowedActions) : "nothing")}\n".ToLowerInvariant()
        );
        foreach (var task in deployment.Tasks)
        {
            var failure = deployment.Failures.FirstOrDefault(f => f.TaskId == task.TaskId);
            lines.Append(
                CultureInfo.InvariantCulture,
                $"{task.Task} {task.Node} {task.State}{(task.ReadyAfterSeconds is null ? "" : ", was ready")}"
            );
            lines.Append(failure is null ? "\n" : $": {failure.Phase}, exit code {failure.ExitCode}\n");
        }

        return lines.ToString();
    }

    private async Task<string> EventsAsync(CancellationToken ct)
    {
        var stored = await _store.ReadEventsAsync(new(default, 1_000), ct);
        return string.Concat(stored.Select(e => $"{e.Event.Type}: {e.Event.Message}\n"));
    }

    private string Explain(string fullName)
    {
        var state = _store.Current;
        var service = state.Services.Single(s => s.FullName == fullName);
        var explanation = ServiceExplainer.Explain(state, service, Now).Explanation;
        var warnings = explanation
            .Facts.Where(f => f.Name == TaskExplanationDetailCollector.EngineWarning)
            .Select(f => $"{f.Name}: {f.Value}\n");
        return $"{explanation.Subject}: {explanation.State}\n{explanation.Summary}\n{string.Concat(warnings)}Fix: {explanation.Fix}\n";
    }

    private async Task<string> RebalanceAsync(string[] options, CancellationToken ct)
    {
        if (options is ["auto"])
        {
            await _store.UpdateAsync(tx => tx.Put(tx.State.Settings with { Rebalance = RebalanceMode.Auto }), ct);
            await SettleAsync(ct);
            return "";
        }

        var plan = RebalancePlan.Create(
            _store.Current,
            RebalanceRequest.DefaultMoves,
            RebalanceRequest.DefaultPerService,
            Now
        );
        if (options is not ["dry-run"])
        {
            await _store.UpdateAsync(
                tx => RebalanceTasksOperation.Apply(tx, new RebalanceRequest(), default, new Actor("ana"), Now),
                ct
            );
            await SettleAsync(ct);
        }

        return plan.Moves.Count == 0
            ? "nothing\n"
            : string.Concat(plan.Moves.Select(m => $"{m.Task.Name} {m.From.Name} -> {m.To.Name}: {m.Why}\n"));
    }

    private string Leaving(string name)
    {
        var state = _store.Current;
        var remaining = DrainBlockerFinder.Find(state, state.Nodes.Single(n => n.Name == name).Id).ToList();
        return remaining.Count == 0
            ? "nothing\n"
            : string.Concat(
                remaining.Select(t =>
                    $"{t.Task} {t.State}{(t.IsGone ? " gone" : "")}{(t.HasNoPlace ? " no place" : "")}: {t.Why}\n"
                )
            );
    }

    private static double ParseSeconds(string span) => double.Parse(span.TrimEnd('s'), CultureInfo.InvariantCulture);
}
