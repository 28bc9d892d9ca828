using Gantry.Manager.Changes;
using Gantry.Manager.Features.Observe.Conditions;
using Gantry.Model.Api;
using Gantry.Model.Notifications;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>Lists the alerts, whether or not a channel gets them.</summary>
internal sealed class AlertReader(ConditionReader conditions, TimeProvider time)
{
    /// <summary>Returns those that have lasted long enough for a message, also if they are silenced.</summary>
    public List<AlertItem> Read(Snapshot state, Caller caller)
    {
        var now = time.GetUtcNow();
        var reported = state
            .GetAll<NotificationChannel>()
            .SelectMany(channel => channel.Open)
            .Select(alert => alert.GetKey())
            .ToHashSet();
        return
        [
            .. Detect(state, caller, now)
                .Where(found => IsDue(found, now) || reported.Contains(found.Alert.GetKey()))
                .Select(found => ToItem(state, found.Alert, now)),
        ];
    }

    /// <summary>Returns all present problems as alerts, also those that have only just begun.</summary>
    public IEnumerable<DetectedAlert> Detect(Snapshot state, Caller caller, DateTimeOffset now) =>
        new AlertDetector(state, now).Detect(
            conditions.ReadFor(state, caller).FindAll(condition => !state.IsPreview(condition.Stack))
        );

    private static bool IsDue(DetectedAlert found, DateTimeOffset now) =>
        found.After is { } delay && (delay == TimeSpan.Zero || found.Since is null || found.Since + delay <= now);

    private static AlertItem ToItem(Snapshot state, Alert alert, DateTimeOffset now) =>
        new(
            alert.GetKey(),
            alert.Title,
            alert.Reason,
            alert.Subject,
            state
                .GetAll<Silence>()
                .Where(silence => silence.Covers(alert, now))
                .Max(silence => (DateTimeOffset?)silence.Until)
        );
}
