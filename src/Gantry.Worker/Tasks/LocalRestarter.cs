using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Prepares the restart of one task's container while no manager is reachable (decision 0044). Owned by the task's
/// runner.
/// </summary>
internal sealed class LocalRestarter(IEngine engine, TimeProvider time)
{
    private IReadOnlyList<TaskAddress>? _addresses;
    private LocalRestartHistory? _history;
    private long? _exitSeenAt;

    /// <summary>Remembers the addresses of the running container: the engine forgets them when it exits.</summary>
    public void RecordRunning(ObservedTaskContainer container)
    {
        _exitSeenAt = null;
        if (_addresses is null or [])
            _addresses = container.Addresses;
    }

    /// <summary>Whether the restart condition covers this exit, of a container that this process saw running.</summary>
    public bool Covers(AssignedTask task, ObservedTaskContainer container) =>
        _addresses is not null
        && container.Phase == ContainerPhase.Exited
        && task is { Desired: DesiredTaskState.Running, LocalRestartPolicy: { } policy }
        && (policy.Condition == RestartCondition.Any || container.ExitCode != 0 || container.IsInterrupted);

    /// <returns>Whether the policy's delay is over; null if it allows no further attempt.</returns>
    public bool? IsDue(AssignedTask task, ObservedTaskContainer exited)
    {
        _exitSeenAt ??= time.GetTimestamp();
        return FindNextHistory(task, exited) is { } next
            ? time.GetElapsedTime(_exitSeenAt.Value)
                >= task.LocalRestartPolicy!.GetDelay(next.Consecutive, GetUptime(exited))
            : null;
    }

    /// <summary>Whether a replacement of the task on another node could be writing to the same files.</summary>
    public async Task<bool> HasSharedStorageAsync(AssignedTask task, string container, CancellationToken ct)
    {
        // The task of a global service is never replaced on another node.
        if (task.Slot == 0)
            return false;
        foreach (var mount in (await engine.Containers.InspectAsync(container, ct)).Mounts.Where(m => m.Writable))
        {
            // Any folder of the host may be on a network file system.
            var isShared = mount is { Type: "volume", Name: { } name }
                ? await engine.Volumes.InspectAsync(name, ct) is not { Driver: "local", Options.Count: 0 }
                : mount.Type != "tmpfs" && Path.GetExtension(mount.Source) != ".sock";
            if (isShared)
                return true;
        }

        return false;
    }

    /// <summary>
    /// Counts the attempt, and gives the container its previous addresses. Names, ports and ingress routes on all nodes
    /// point to them, and the engine would choose the lowest free ones, which may be those of another service.
    /// </summary>
    public async Task PrepareAsync(AssignedTask task, ObservedTaskContainer exited, CancellationToken ct)
    {
        var connected = (await engine.Containers.InspectAsync(exited.Id, ct)).NetworkSettings.Networks;
        foreach (var attachment in task.Container.Networks)
        {
            if (connected.ContainsKey(attachment.Network))
                await engine.Networks.DisconnectAsync(attachment.Network, exited.Id, force: false, ct);
            await ConnectAsync(exited.Id, attachment, ct);
        }

        (_history, _exitSeenAt) = (FindNextHistory(task, exited), null);
    }

    private static TimeSpan GetUptime(ObservedTaskContainer exited) =>
        exited.FinishedAt - exited.StartedAt ?? TimeSpan.Zero;

    private LocalRestartHistory? FindNextHistory(AssignedTask task, ObservedTaskContainer exited) =>
        (_history ?? LocalRestartHistory.FromManager(task.RestartCount, exited.StartedAt.GetValueOrDefault())).TryAdd(
            task.LocalRestartPolicy!,
            GetUptime(exited),
            exited.FinishedAt.GetValueOrDefault()
        );

    private async Task ConnectAsync(string container, NetworkAttachment attachment, CancellationToken ct)
    {
        var addresses = _addresses!.Where(a => a.Network == attachment.Network).Select(a => a.Address).ToList();
        var pinned = attachment with
        {
            Ipv4Address = addresses.Find(a => !NetworkSubnetCalculator.IsIpv6(a)) ?? attachment.Ipv4Address,
            Ipv6Address = addresses.Find(NetworkSubnetCalculator.IsIpv6) ?? attachment.Ipv6Address,
        };
        try
        {
            await ConnectWithAsync(pinned);
        }
        catch (EngineException ex) when (ex.Failure == EngineFailureReason.Refused)
        {
            // An external network that was created without a subnet accepts no fixed address.
            await ConnectWithAsync(attachment);
        }

        Task ConnectWithAsync(NetworkAttachment settings) =>
            engine.Networks.ConnectAsync(
                settings.Network,
                container,
                ContainerCreateRequestBuilder.BuildAdditionalEndpoint(settings),
                ct
            );
    }
}
