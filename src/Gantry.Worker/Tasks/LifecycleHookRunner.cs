using Gantry.Model.Services;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Probes;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Runs the commands of <c>post_start</c> and <c>pre_stop</c> in a task's container, one after the other. After a crash
/// of the worker they may run again.
/// </summary>
internal sealed class LifecycleHookRunner(IEngine engine, TimeProvider time)
{
    private readonly CommandProbe _commands = new(engine, time);

    /// <summary>Runs the commands until one fails.</summary>
    /// <returns>A description of the failure; null if all hooks succeeded.</returns>
    public async Task<string?> RunAsync(
        string key,
        IReadOnlyList<LifecycleHook> hooks,
        ObservedTaskContainer? container,
        CancellationToken ct
    )
    {
        if (container is not { Phase: ContainerPhase.Running })
            return null;
        foreach (var hook in hooks)
        {
            var result = await _commands.ExecuteAsync(ToExecRequest(hook), container.Id, ct);
            if (result.HasPassed != true)
                return $"{key} '{string.Join(' ', hook.Command)}' failed: {string.Join(": ", result.Output.Split('\n', 2).Select(ToSingleLine)).TrimEnd('.')}.";
        }

        return null;
    }

    /// <summary>
    /// Runs <c>pre_stop</c>. Neither a failure nor a command that takes longer than the grace period keeps the
    /// container from being stopped.
    /// </summary>
    public async Task RunBeforeStopAsync(ContainerSpec spec, ObservedTaskContainer? container, CancellationToken ct)
    {
        if (spec.PreStop.Count == 0)
            return;
        using var timeoutCts = new CancellationTokenSource(spec.EffectiveStopGracePeriod, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            await RunAsync("pre_stop", spec.PreStop, container, linkedCts.Token);
        }
        catch (Exception ex)
            when (ex is EngineException || (ex is OperationCanceledException && !ct.IsCancellationRequested))
        {
            // The container has ended meanwhile, or the time is up: the command was killed.
        }
    }

    private static string ToSingleLine(string text) =>
        string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));

    private static CreateExecRequest ToExecRequest(LifecycleHook hook) =>
        new(hook.Command)
        {
            User = hook.User,
            WorkingDir = hook.WorkingDir,
            Privileged = hook.Privileged ? true : null,
            Env =
                hook.Environment.Count == 0
                    ? null
                    :
                    [
                        .. hook
                            .Environment.OrderBy(e => e.Key, StringComparer.Ordinal)
                            .Select(e => $"{e.Key}={e.Value}"),
                    ],
        };
}
