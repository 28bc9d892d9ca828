using Gantry.Model.NodeOperations;
using Gantry.Model.Provisioning;
using Gantry.Wire;
using Gantry.Worker.Commands;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Swarm;
using Gantry.Worker.Provisioning.HostServices;
using static Gantry.Wire.NodeCommand;

namespace Gantry.Worker.Provisioning;

/// <summary>The manager's commands that reboot this machine, or set up NFS, K3s and Swarm on it.</summary>
internal sealed class ProvisioningCommands(ProvisionedServices services, IEngineJsonApi engine)
{
    public void AddTo(NodeCommandTable table)
    {
        table.Add<PrepareReboot, string>((_, call) => NodeRebooter.PrepareAsync(call.Aborted));
        table.Add<Reboot>((reboot, call) => NodeRebooter.RebootAsync(reboot.BootId, call.Aborted));
        AddNfs(table);
        AddK3s(table);
        AddSwarm(table);
    }

    private void AddNfs(NodeCommandTable table)
    {
        table.Add<CreateExport>(
            async (export, call) =>
            {
                var folder = await services.UseNfsAsync(nfs => nfs.ExportAsync(export, call.Aborted), call.Aborted);
                await call.LogAsync($"Exported {folder}.");
            }
        );
        table.Add<CheckExport, string?>(
            (check, call) => services.UseNfsAsync(nfs => nfs.FindDriftAsync(check.Name, call.Aborted), call.Aborted)
        );
        table.Add<RemoveExport>(
            async (remove, call) =>
            {
                if (
                    await services.UseNfsAsync(nfs => nfs.RemoveAsync(remove, call.Aborted), call.Aborted) is { } folder
                )
                    await call.LogAsync(remove.DeletesData ? $"Deleted {folder}." : $"The data is kept in {folder}.");
            }
        );
    }

    private void AddK3s(NodeCommandTable table)
    {
        table.Add<InstallK3s, ResourceCredentials?>(
            (install, call) =>
                services.UseK3sAsync(k3s => k3s.InstallAsync(install, call.LogAsync, call.Aborted), call.Aborted)
        );
        table.Add<CheckK3s, string?>(
            (check, call) => services.UseK3sAsync(k3s => k3s.FindDriftAsync(check.Cluster, call.Aborted), call.Aborted)
        );
        table.Add<UninstallK3s>(
            async (uninstall, call) =>
            {
                if (
                    await services.UseK3sAsync(k3s => k3s.UninstallAsync(uninstall, call.Aborted), call.Aborted) is
                    { } kept
                )
                    await call.LogAsync($"The data is kept in {kept}.");
            }
        );
        table.Add<RemoveK3sNode>(
            (remove, call) => services.UseK3sAsync(k3s => k3s.RemoveNodeAsync(remove, call.Aborted), call.Aborted)
        );
    }

    // See findings/swarm-leave-keeps-gossip-port.sh.
    private static void RequireFreeGossipPort()
    {
        if (NodeAddressBinder.IsInUse(SwarmProvisioner.GossipPort))
            throw new NodeOperationException(
                $"Port {SwarmProvisioner.GossipPort}/tcp is in use on the node. Find the program with 'ss -lntp'. "
                    + "If it is dockerd, which can keep the port after it has left a Swarm, drain the node and restart Docker."
            );
    }

    private void AddSwarm(NodeCommandTable table)
    {
        var swarm = new SwarmProvisioner(engine);
        table.Add<InitSwarm, InitializedSwarm>(
            async (init, call) =>
            {
                await NodeAddressBinder.EnsureAddressAsync(init.Address, call.Aborted);
                return await swarm.InitAsync(
                    init,
                    () =>
                    {
                        NodeAddressBinder.RequireFreePorts(SwarmProvisioner.ControlPort);
                        RequireFreeGossipPort();
                    },
                    call.Aborted
                );
            }
        );
        table.Add<JoinSwarm, string?>((join, call) => swarm.JoinAsync(join, RequireFreeGossipPort, call.Aborted));
        table.Add<CheckSwarm, string?>((check, call) => swarm.FindDriftAsync(check, call.Aborted));
        table.Add<LeaveSwarm>((leave, call) => swarm.LeaveAsync(leave.Membership, call.Aborted));
        table.Add<RemoveSwarmNode>((remove, call) => swarm.RemoveNodeAsync(remove, call.Aborted));
        table.Add<DeploySwarmStack>(
            async (deploy, call) =>
            {
                await swarm.RequireManagerAsync(deploy.Membership, call.Aborted);
                var output = await SwarmStackDeployer.DeployAsync(
                    engine.Host,
                    deploy.Stack,
                    deploy.Bundle,
                    call.Aborted
                );
                foreach (var line in output.Split('\n', StringSplitOptions.RemoveEmptyEntries))
                    await call.LogAsync(line);
            }
        );
    }
}
