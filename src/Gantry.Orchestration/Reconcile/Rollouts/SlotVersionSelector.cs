using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Rollouts;

/// <summary>
/// Tells which slots are to run the previous version while an update is under way, so that they are refilled and moved
/// with that version. Valid for one round.
/// </summary>
internal sealed class SlotVersionSelector
{
    private readonly Snapshot _state;
    private readonly Service _service;
    private readonly Rollout? _rollout;
    private readonly bool _canStart;
    private readonly int _slots;
    private readonly int _previousReplicas;

    private SlotVersionSelector(
        Snapshot state,
        Service service,
        ServiceRevision previous,
        Rollout? rollout,
        int slots,
        bool canStart
    )
    {
        _state = state;
        _service = service;
        _rollout = rollout;
        _slots = slots;
        _canStart = canStart;
        _previousReplicas = previous.FileSpec!.Replicas;
        Previous = service.WithRevision(previous);
        MayStartPrevious = ServiceStartPrerequisiteCheck.CanRefill(state, Previous);
    }

    /// <summary>The service as it was before the update. It is never stored.</summary>
    public Service Previous { get; }

    /// <summary>Whether the services that the previous version depends on are there.</summary>
    public bool MayStartPrevious { get; }

    /// <returns>
    /// Null when every slot is to run the current revision. A plan shows the end, so it has no selector.
    /// </returns>
    public static SlotVersionSelector? Create(
        ReconcileContext context,
        Service service,
        IReadOnlyList<SlotTasks> slots,
        bool canStart
    )
    {
        if (context.IsPlan || (service.IsRollingBack && canStart && !service.IsHalted))
            return null;
        var rollout = service.IsHalted ? null : RolloutReconciler.FindOrBegin(context, service, slots);
        return FindPrevious(context.Tx, service, rollout) is { } previous && CanRun(context.Tx.State, service, previous)
            ? new SlotVersionSelector(context.Tx.State, service, previous, rollout, slots.Count, canStart)
            : null;
    }

    /// <param name="index">The position of the slot among those that the service should have.</param>
    public SlotVersion Select(int index, SlotTasks slot)
    {
        if (_rollout is null || _rollout.IsPaused)
            return HasSwitchedVersion(slot) ? SlotVersion.Current : SlotVersion.Previous;
        if (IsBeyondCanaries(index))
            return SelectBeyondCanaries(slot);
        if (slot.Host is { } host && SidecarHosts.IsUpdatedWith(_state, _service, host))
            return SlotVersion.Current;
        if (!_canStart)
            return HasSwitchedVersion(slot) || IsAddedByDeploy(slot) ? SlotVersion.Current : SlotVersion.Previous;
        if (_service.ServingRevision == Previous.Revision)
            return SelectBeforeSwitch(slot);
        return IsWaitingForItsTurn(slot, _rollout) ? SlotVersion.Previous : SlotVersion.Current;
    }

    // A halted update has no record any more.
    private static ServiceRevision? FindPrevious(Transaction tx, Service service, Rollout? rollout)
    {
        if (service.IsHalted)
            return tx.FindLastWorkingRevision(service);
        return rollout is null || rollout.FromRevision == service.Revision
            ? null
            : tx.FindRevision(service.Id, rollout.FromRevision);
    }

    // A version that holds a port or an address which the new file gives to another service must not be started.
    // Neither must one whose files are replaced: it would run the new code, before its migration and beyond a rollback.
    private static bool CanRun(Snapshot state, Service service, ServiceRevision previous) =>
        previous.FileSpec?.Mode == service.Spec.Mode
        && previous.Container.SidecarOf == service.Container.SidecarOf
        && !ProjectVolumeRules.FindChanged(service.Container, previous.Container).Any()
        && !ExclusiveResourceHandover.IsHeldBy(state, service, previous.Container);

    // A sidecar's slots follow those of its host service, so their index does not identify the canaries.
    private bool IsBeyondCanaries(int index) =>
        RolloutProgressLimit.HasStepsLeft(_service, _rollout)
        && !SidecarReconciler.IsOne(_service)
        && index >= RolloutProgressLimit.CountCanaries(_service, _rollout!, _slots);

    // After scaling down, a canary may be in a slot beyond the step. It goes back, unless that downgrades its data.
    private SlotVersion SelectBeyondCanaries(SlotTasks slot) =>
        HasSwitchedVersion(slot) && WritableStorage.FindUpgraded(Previous.Container, _service) is not null
            ? SlotVersion.Current
        : slot.FindCurrent(_service.Revision) is null ? SlotVersion.Previous
        : SlotVersion.Returning;

    private SlotVersion SelectBeforeSwitch(SlotTasks slot) =>
        IsAddedByDeploy(slot) || HasHandedOver(slot) || !StartFirstPolicy.ShouldStartFirst(_service)
            ? SlotVersion.Current
            : SlotVersion.Both;

    private bool IsAddedByDeploy(SlotTasks slot) =>
        _service is { Overrides.Replicas: null, AutoscaledReplicas: null }
        && slot.Slot > _previousReplicas
        && slot.FindOld(_service.Revision) is null;

    /// <summary>Whether the new version is the one that ran last in the slot, or is about to take it over.</summary>
    private bool HasSwitchedVersion(SlotTasks slot) =>
        (_canStart && HasHandedOver(slot))
        || slot.Tasks.Where(t =>
                t.Desired != DesiredTaskState.Ready && (t.IsLive || t.Observed.StartedAt is not null || t.HasFailed)
            )
            .MaxBy(t => (t.LostAt ?? t.EndedAt ?? DateTimeOffset.MaxValue, t.Revision == _service.Revision))
            ?.Revision == _service.Revision;

    /// <summary>Whether the update has stopped the old task to make room for the new one.</summary>
    private bool HasHandedOver(SlotTasks slot) =>
        slot.FindOld(_service.Revision) is null
        && slot.FindCurrent(_service.Revision) is not null
        && slot.Tasks.LastOrDefault(t => t.Revision != _service.Revision) is { IsStopRequested: true };

    // Do not restart a broken version: the update may be the fix.
    private bool IsWaitingForItsTurn(SlotTasks slot, Rollout rollout) =>
        !SidecarReconciler.IsOne(_service)
        && _service.ServingRevision is null
        && slot.FindCurrent(_service.Revision) is null
        && slot.Newest is { } last
        && last.Revision != _service.Revision
        && (last.IsLive || (last.HasWorked && !last.IsStopRequested && !(last.EndedAt < rollout.StartedAt)))
        && !slot.Tasks.Any(t => t.Revision == _service.Revision && t.CreatedAt >= rollout.StartedAt);
}

/// <summary>The version that a slot should run during an update.</summary>
internal enum SlotVersion
{
    /// <summary>The service's current revision.</summary>
    Current,

    /// <summary>The previous version. A new task may be prepared beside it, but does not start.</summary>
    Previous,

    /// <summary>Both side by side, as before the switch of a blue-green release.</summary>
    Both,

    /// <summary>The previous version, which replaces the new task that the slot has.</summary>
    Returning,
}
