using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes;

namespace Gantry.Worker.Tasks;

/// <summary>Checks that an exited container is safe to start again, and gives it back what it has lost.</summary>
internal sealed class RestartPreparer(TaskRunnerContext context)
{
    private IEngine Engine => context.Engine;

    /// <summary>Whether a replacement of the task on another node could be writing to the same files.</summary>
    public async Task<bool> HasSharedStorageAsync(AssignedTask task, CancellationToken ct)
    {
        // The task of a global service is never replaced on another node.
        if (task.Slot == 0)
            return false;
        var binds = task
            .Container.Mounts.Where(m =>
                m is { Type: MountType.Bind, ReadOnly: false } && Path.GetExtension(m.Source) != ".sock"
            )
            .Select(m => m.Source!)
            .ToList();
        if (binds.Count > 0 && task.RestartRules is { HasSharedFolders: true })
            return true;

        // A folder that only looks local may be the mount point of a file server that is not back yet.
        var unowned = HostPaths.GetWritable(task.Container).Except(task.RestartRules?.OwnedFolders ?? []).ToHashSet();
        foreach (var path in binds)
        {
            var kind = await context.HostFolders.ClassifyAsync(path, ct);
            if (kind == HostPathKind.Network || (kind != HostPathKind.File && unowned.Contains(path)))
                return true;
        }

        var volumes = await ListVolumesAsync(task, mount => mount.Writable, ct);
        return (await Task.WhenAll(volumes.Select(volume => IsLocalAsync(volume, ct)))).Contains(false);
    }

    /// <summary>Whether another container has taken over the slot. A data folder from a backup still names the older one.</summary>
    public async Task<bool> IsSupersededAsync(AssignedTask task, ObservedTaskContainer exited, CancellationToken ct)
    {
        var known = context.Runners.Current.Select(runner => runner.Container?.Id).ToHashSet();
        var ofStack = EngineObjectFilter.FromLabel($"{GantryObjectLabels.Stack}={task.Stack}");
        foreach (var other in await Engine.Containers.ListAsync(ofStack, all: true, ct))
        {
            var isSameSlot =
                other.Labels.GetValueOrDefault(GantryObjectLabels.Service) == task.Service
                && other.Labels.GetValueOrDefault(GantryObjectLabels.Slot, "0") == $"{task.Slot}";
            if (
                isSameSlot
                && !known.Contains(other.Id)
                && (await Engine.Containers.InspectAsync(other.Id, ct)).State.StartedAt >= exited.FinishedAt
            )
                return true;
        }

        return false;
    }

    /// <returns>Why its storage must not be used now, for display; null if it may.</returns>
    public async Task<string?> FindBlockerAsync(AssignedTask task, CancellationToken ct) =>
        (await ListVolumesAsync(task, _ => true, ct))
            .Select(context.Volumes.FindWaitReason)
            .FirstOrDefault(reason => reason is not null)
        ?? await context.Handover.FindBlockerAsync(task, ct);

    /// <summary>
    /// Restores its secret files and its addresses. Names, ports and ingress routes on all nodes point to those, and the engine
    /// would choose the lowest free ones, which may be those of another service.
    /// </summary>
    /// <returns>What it waits for, for display; null if it can start.</returns>
    /// <exception cref="EngineException">The engine has failed or refused.</exception>
    public async Task<string?> PrepareAsync(
        AssignedTask task,
        IReadOnlyList<TaskAddress> addresses,
        CancellationToken ct
    )
    {
        var container = await Engine.Containers.InspectAsync(task.ContainerName, ct);
        // As after `docker restart`.
        if (container.State.Running)
            return null;
        try
        {
            await context.Files.RestoreAsync(task, container, context.Self, Engine, ct);
        }
        catch (WorkerConnectionException ex)
        {
            return ex.Message;
        }

        foreach (var (index, attachment) in task.Container.Networks.Index())
        {
            var mac = (index == 0 ? task.Container.MacAddress : null) ?? attachment.MacAddress;
            var own = addresses.Where(a => a.Network == attachment.Network).Select(a => a.Address).ToList();
            await PinAsync(container, attachment with { MacAddress = mac }, own, ct);
        }

        return null;
    }

    private async Task<bool> IsLocalAsync(VolumeDetails volume, CancellationToken ct) =>
        volume is { Driver: "local", Options: { } options }
        && (
            options.Count == 0
            || options.GetValueOrDefault("type") == "tmpfs"
            || (
                options.GetValueOrDefault("o", "").Split(',').Contains("bind")
                && options.TryGetValue("device", out var path)
                && await context.HostFolders.ClassifyAsync(path, ct) == HostPathKind.Folder
            )
        );

    private async Task<VolumeDetails[]> ListVolumesAsync(
        AssignedTask task,
        Func<MountPoint, bool> filter,
        CancellationToken ct
    ) =>
        await Task.WhenAll(
            (await Engine.Containers.InspectAsync(task.ContainerName, ct))
                .Mounts.Where(mount => mount is { Type: "volume", Name: not null } && filter(mount))
                .Select(mount => Engine.Volumes.InspectAsync(mount.Name!, ct))
        );

    private async Task PinAsync(
        ContainerDetails container,
        NetworkAttachment attachment,
        List<string> addresses,
        CancellationToken ct
    )
    {
        if (container.NetworkSettings.Networks.TryGetValue(attachment.Network, out var endpoint))
        {
            // Engine 26 ignores the MAC address when it connects a stopped container. New ones with one have a fixed address.
            if (
                attachment.MacAddress is not null
                || !addresses.Except([endpoint.Addresses?.Ipv4Address, endpoint.Addresses?.Ipv6Address]).Any()
            )
                return;
            await Engine.Networks.DisconnectAsync(attachment.Network, container.Id, force: false, ct);
        }

        var pinned = attachment with
        {
            Ipv4Address = addresses.Find(a => !NetworkSubnetCalculator.IsIpv6(a)) ?? attachment.Ipv4Address,
            Ipv6Address = addresses.Find(NetworkSubnetCalculator.IsIpv6) ?? attachment.Ipv6Address,
        };
        try
        {
            await ConnectAsync(container.Id, pinned, ct);
        }
        catch (EngineException ex) when (ex.Failure == EngineFailureReason.Refused)
        {
            // An external network that was created without a subnet accepts no fixed address.
            await ConnectAsync(container.Id, attachment, ct);
        }
    }

    private Task ConnectAsync(string container, NetworkAttachment attachment, CancellationToken ct) =>
        Engine.Networks.ConnectAsync(
            attachment.Network,
            container,
            ContainerCreateRequestBuilder.BuildAdditionalEndpoint(attachment),
            ct
        );
}
