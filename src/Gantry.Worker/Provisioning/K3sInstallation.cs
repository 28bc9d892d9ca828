using Gantry.Wire;
using Gantry.Worker.Provisioning.HostServices;

namespace Gantry.Worker.Provisioning;

/// <summary>How this node runs K3s. Pure.</summary>
/// <param name="Request">Without its tokens, which are in files.</param>
/// <param name="Folder">The data folder of K3s.</param>
/// <param name="Interface">The mesh interface.</param>
/// <remarks>source: https://docs.k3s.io/cli/server, /cli/agent, /cli/token and /datastore/ha-embedded.</remarks>
internal sealed record K3sInstallation(NodeCommand.InstallK3s Request, string Binary, string Folder, string Interface)
{
    public const string ServiceName = "gantry-k3s";
    public const int ApiPort = 6443;

    private const int KubeletPort = 10250;

    /// <summary>The token with which the node joins. The first server generates its own.</summary>
    public string GetJoinTokenPath() => Path.Combine(Folder, "gantry-join-token");

    /// <summary>The password of agents. Without it, they would need the token that makes its holder an administrator.</summary>
    public string GetAgentPasswordPath() => Path.Combine(Folder, "gantry-agent-password");

    public string GetKubeconfigPath() => Path.Combine(Folder, "kubeconfig.yaml");

    public int[] GetPorts() => Request.IsServer ? [ApiPort, KubeletPort] : [KubeletPort];

    /// <summary>The unit's properties are those of the unit that the K3s installer writes.</summary>
    public HostServiceSpec ToService() =>
        new(
            ServiceName,
            [Binary, .. GetArguments()],
            ["KillMode=process", "Delegate=yes", "LimitNOFILE=1048576", "LimitNPROC=infinity", "TasksMax=infinity"]
        );

    private IEnumerable<string> GetArguments()
    {
        yield return Request.IsServer ? "server" : "agent";
        yield return $"--data-dir={Folder}";
        yield return $"--node-name={Request.NodeName}";
        yield return $"--node-ip={Request.Address}";
        yield return $"--flannel-iface={Interface}";
        if (Request.ServerAddress is { } server)
        {
            yield return $"--server=https://{server}:{ApiPort}";
            yield return $"--token-file={GetJoinTokenPath()}";
        }
        else if (Request.IsHighlyAvailable)
        {
            yield return "--cluster-init";
        }

        if (!Request.IsServer)
            yield break;

        yield return $"--agent-token-file={GetAgentPasswordPath()}";
        yield return $"--advertise-address={Request.Address}";
        yield return $"--tls-san={Request.PublicAddress}";
        yield return $"--write-kubeconfig={GetKubeconfigPath()}";

        // Both would take ports 80 and 443 from Gantry's ingress.
        yield return "--disable=traefik";
        yield return "--disable=servicelb";
    }
}
