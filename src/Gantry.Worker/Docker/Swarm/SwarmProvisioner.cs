using System.Text.Json.Nodes;
using Gantry.Model.Json;
using Gantry.Model.NodeOperations;
using Gantry.Model.Provisioning;
using Gantry.Wire;

namespace Gantry.Worker.Docker.Swarm;

/// <summary>Makes this node's engine create, join or leave a Swarm. It never touches a Swarm that Gantry did not create.</summary>
internal sealed class SwarmProvisioner(IEngineJsonApi engine)
{
    public const int ControlPort = 2377;
    public const int GossipPort = 7946;

    private const string OwnerLabel = "dev.gantry.swarm";
    private const string GatewayNetwork = "docker_gwbridge";

    /// <param name="beforeStart">Called only if the engine is in no Swarm yet.</param>
    public async Task<InitializedSwarm> InitAsync(
        NodeCommand.InitSwarm command,
        Action beforeStart,
        CancellationToken ct
    )
    {
        var status = await engine.GetSwarmStatusAsync(ct);
        if (IsInactive(status))
        {
            beforeStart();
            await CreateGatewayNetworkAsync(ct);
            var request = CreateAddresses(command.Address);
            request["Spec"] = new JsonObject
            {
                ["Labels"] = new JsonObject { [OwnerLabel] = command.Membership.ResourceId },
            };
            await engine.PostAsync("create a Swarm", EngineApiPath.FromSegments("swarm", "init"), request, ct);
            status = await engine.GetSwarmStatusAsync(ct);
        }

        RequireManager(status, command.Membership);
        var swarm = await engine.FindAsync("inspect the Swarm", EngineApiPath.FromSegments("swarm"), ct);
        return new InitializedSwarm(
            status.GetText("NodeID"),
            new ResourceCredentials { JoinToken = swarm.GetText("JoinTokens.Worker") }
        );
    }

    /// <inheritdoc cref="InitAsync"/>
    public async Task<string?> JoinAsync(NodeCommand.JoinSwarm command, Action beforeStart, CancellationToken ct)
    {
        var status = await engine.GetSwarmStatusAsync(ct);
        if (IsActive(status) && HasManager(status, command.Membership))
            return status.GetText("NodeID");

        // An attempt that timed out leaves the engine pending, and a Swarm that was created again leaves it behind.
        if (IsMember(status, command.Membership))
            await LeaveAsync(ct);
        else if (!IsInactive(status))
            throw CreateForeignSwarmError();

        beforeStart();
        await CreateGatewayNetworkAsync(ct);
        var request = CreateAddresses(command.Address);
        request["RemoteAddrs"] = new JsonArray(JsonValue.Create(GetManagerEndpoint(command.Membership)));
        request["JoinToken"] = command.Token;
        await engine.PostAsync("join the Swarm", EngineApiPath.FromSegments("swarm", "join"), request, ct);
        return (await engine.GetSwarmStatusAsync(ct)).GetText("NodeID");
    }

    /// <returns>How the engine differs from what was set up; null if it does not.</returns>
    public async Task<string?> FindDriftAsync(NodeCommand.CheckSwarm command, CancellationToken ct)
    {
        var status = await engine.GetSwarmStatusAsync(ct);
        if (IsInactive(status))
            return "Its engine has left the Swarm.";
        if (!IsActive(status))
            return $"The Swarm state of its engine is '{status.GetText("LocalNodeState")}'. {status.GetText("Error")}".Trim();
        if (!HasManager(status, command.Membership))
            return "Its engine is in another Swarm.";

        var isManager = command.Membership.NodeId == command.Membership.ManagerId;
        if (status.IsTrue("ControlAvailable") != isManager)
            return isManager ? "It was demoted to a worker." : "It was promoted to a manager.";

        var others = (isManager ? await ListNodesAsync(ct) : [])
            .Where(node => !command.NodeIds.Contains(node.GetText("ID")) && node.GetText("Status.State") == "ready")
            .Select(node => node.GetText("Description.Hostname"))
            .ToList();
        return others.Count == 0 ? null : $"Nodes that Gantry did not add have joined: {string.Join(", ", others)}.";
    }

    /// <summary>The engine stops its Swarm containers gracefully, and keeps their volumes.</summary>
    public async Task LeaveAsync(SwarmMembership membership, CancellationToken ct)
    {
        var status = await engine.GetSwarmStatusAsync(ct);
        if (IsMember(status, membership))
            await LeaveAsync(ct);
        else if (!IsInactive(status))
            return;

        var path = EngineApiPath.FromSegments("networks", GatewayNetwork);
        if ((await engine.FindAsync("inspect a network", path, ct)).GetTextMap("Labels").ContainsKey(OwnerLabel))
            await engine.DeleteAsync($"remove network {GatewayNetwork}", path, ct);
    }

    public async Task RemoveNodeAsync(NodeCommand.RemoveSwarmNode command, CancellationToken ct)
    {
        if (!IsManager(await engine.GetSwarmStatusAsync(ct), command.Membership))
            return;

        // Forced, because the manager still calls a node ready for some seconds after it has left.
        foreach (var node in await ListNodesAsync(ct))
        {
            if (node.GetText("Status.Addr") == command.Address && node.GetText("ID") != command.KeptId)
                await engine.DeleteAsync(
                    "remove a node from the Swarm",
                    EngineApiPath.FromSegments("nodes", node.GetText("ID")).With("force", true),
                    ct
                );
        }
    }

    /// <exception cref="NodeOperationException">The engine is not the manager of this Swarm.</exception>
    public async Task RequireManagerAsync(SwarmMembership membership, CancellationToken ct) =>
        RequireManager(await engine.GetSwarmStatusAsync(ct), membership);

    private static void RequireManager(JsonNode? status, SwarmMembership membership)
    {
        if (IsManager(status, membership))
            return;

        throw IsActive(status)
            ? CreateForeignSwarmError()
            : new NodeOperationException(
                $"The Swarm state of its engine is '{status.GetText("LocalNodeState")}'. Check 'docker info' on the node."
            )
            {
                IsTransient = true,
            };
    }

    private static bool IsInactive(JsonNode? status) => status.GetText("LocalNodeState") is "inactive" or "";

    private static bool IsActive(JsonNode? status) => status.GetText("LocalNodeState") == "active";

    private static bool IsManager(JsonNode? status, SwarmMembership membership) =>
        status.GetTextMap("Cluster.Spec.Labels").GetValueOrDefault(OwnerLabel) == membership.ResourceId;

    private static bool HasManager(JsonNode? status, SwarmMembership membership) =>
        status.GetItems("RemoteManagers").Exists(manager => manager.GetText("NodeID") == membership.ManagerId);

    private static bool IsMember(JsonNode? status, SwarmMembership membership) =>
        IsManager(status, membership)
        || HasManager(status, membership)
        || status.GetText("NodeID") == membership.NodeId
        || (
            status.GetText("LocalNodeState") == "pending"
            && status.GetItems("RemoteManagers").Exists(m => m.GetText("Addr") == GetManagerEndpoint(membership))
        );

    private static string GetManagerEndpoint(SwarmMembership membership) =>
        $"{membership.ManagerAddress}:{ControlPort}";

    private static JsonObject CreateAddresses(string address) =>
        new() { ["ListenAddr"] = $"{address}:{ControlPort}", ["AdvertiseAddr"] = $"{address}:{ControlPort}" };

    private static NodeOperationException CreateForeignSwarmError() =>
        new(
            "Its engine is in another Swarm, which was not changed. Run 'docker swarm leave' on the node if that Swarm is no longer needed."
        );

    private Task<List<JsonNode>> ListNodesAsync(CancellationToken ct) =>
        engine.ListAsync("list the nodes of the Swarm", EngineApiPath.FromSegments("nodes"), ct);

    private Task LeaveAsync(CancellationToken ct) =>
        engine.PostAsync("leave the Swarm", EngineApiPath.FromSegments("swarm", "leave").With("force", true), null, ct);

    // The engine would create this network with the same options, and leave it behind. The label says who may remove it.
    private async Task CreateGatewayNetworkAsync(CancellationToken ct)
    {
        if (
            await engine.FindAsync("inspect a network", EngineApiPath.FromSegments("networks", GatewayNetwork), ct)
            is not null
        )
            return;

        var network = new JsonObject
        {
            ["Name"] = GatewayNetwork,
            ["CheckDuplicate"] = true,
            ["Labels"] = new JsonObject { [OwnerLabel] = "" },
            ["Options"] = new JsonObject
            {
                ["com.docker.network.bridge.name"] = GatewayNetwork,
                ["com.docker.network.bridge.enable_icc"] = "false",
                ["com.docker.network.bridge.enable_ip_masquerade"] = "true",
            },
        };
        await engine.PostAsync(
            $"create network {GatewayNetwork}",
            EngineApiPath.FromSegments("networks", "create"),
            network,
            ct
        );
    }
}
