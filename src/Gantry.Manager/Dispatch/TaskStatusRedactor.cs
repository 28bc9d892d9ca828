using Gantry.Manager.Crypto;
using Gantry.Model.Tasks;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// Removes the secrets of a task from what its container, its health check and its engine have written. Every event,
/// condition and error about a task is made from the stored status, so none of them can quote a value.
/// </summary>
internal static class TaskStatusRedactor
{
    public static ReportedTaskStatus Redact(Snapshot state, DataKeyCipher cipher, ReportedTaskStatus report)
    {
        if (
            state.Find(report.Id) is not { } task
            || state.FindRevision(task.ServiceId, task.Revision)?.Container is not { Secrets.Count: > 0 } container
        )
            return report;

        var (redactor, status) = (SecretRedactor.TryCreate(state, cipher, [container]), report.Observed);
        return report with
        {
            Observed = status with
            {
                Message = RedactMessage(status.Message),
                HealthOutput = redactor?.Redact(status.HealthOutput),
                LastOutput = redactor?.Redact(status.LastOutput),
                EngineWarnings = [.. status.EngineWarnings.Select(RedactMessage)],
                LocalRestarts = status.LocalRestarts is { } restarts
                    ? restarts with
                    {
                        LastExit = RedactMessage(restarts.LastExit),
                    }
                    : null,
            },
        };

        // Without the values, only messages about a container that has not run yet are safe. Others quote after a colon.
        string RedactMessage(string text) =>
            redactor?.Redact(text) ?? (status.State < TaskState.Starting ? text : text.Split(':')[0]);
    }
}
