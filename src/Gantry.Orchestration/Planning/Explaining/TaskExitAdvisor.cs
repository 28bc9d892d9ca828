using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Explaining;

/// <summary>Suggests the most likely fix for a task that failed. Pure.</summary>
internal static class TaskExitAdvisor
{
    private const int CannotInvoke = 126;
    private const int NotFound = 127;

    public static string Suggest(Snapshot state, ServiceTask ended)
    {
        var limits = state.FindRevision(ended.ServiceId, ended.Revision)?.Container.Limits;
        var observed = ended.Observed;
        if (observed.OomKilled)
        {
            return limits is { MemoryBytes: > 0 and var bytes }
                ? $"Raise deploy.resources.limits.memory of {ended.Service} above {bytes >> 20} MiB, or reduce its memory usage."
                : $"The node ran out of memory. Reserve memory for {ended.Service} with deploy.resources.reservations.memory.";
        }

        if (observed.FailedItsCheck)
            return HealthCheckAdvisor.Suggest(state, ended);
        if (EngineErrorAdvisor.Suggest(state, ended) is { } advice)
            return advice;
        return observed.ExitCode switch
        {
            CannotInvoke =>
                $"The command cannot be executed. Check `command` and `entrypoint` of {ended.Service}, and the permissions of the file in the image.",
            NotFound =>
                $"The command does not exist in the image. Check `command` and `entrypoint` of {ended.Service}.",
            null when observed.ContainerId is null || observed is { StartedAt: null, State: TaskState.Failed } =>
                $"Correct the reported error and deploy again. The task uses the image {state.FindRevision(ended.ServiceId, ended.Revision)?.Container.Image}.",
            0 when observed.IsInterrupted =>
                "To keep a service stopped, scale it to 0 instead of stopping its container.",
            0 =>
                $"The process exited. If {ended.Service} is a job, set restart: \"no\" or on-failure; if not, its command must keep running.",
            _ => $"Check the logs: gantry logs {ended.Stack}_{ended.Service}",
        };
    }
}
