using System.Text.Json;
using Gantry.Compose;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.NodeOperations;
using Gantry.Model.Provisioning;
using Gantry.Wire;

namespace Gantry.Manager.Features.Cluster.Provisioning;

/// <summary>Deploys a stack to a provisioned Swarm. A failure does not change the state of the Swarm's resource.</summary>
internal sealed class SwarmDeployHandler(DataKeyCipher cipher) : INodeOperationHandler
{
    private const int MaxInputBytes = 512 << 10;

    /// <exception cref="ApiProblemException">The files are invalid, or the Swarm has no manager.</exception>
    public NodeOperation Enqueue(ChangeContext change, ProvisionedResource swarm, SwarmDeployRequest request)
    {
        if (swarm.FindPrimary() is not { IsJoined: true } manager)
            throw ApiProblemFactory.CreateConflict($"The {swarm} has no manager. See 'gantry swarm ls'.");

        // Without a project directory, the reader refuses relative bind mounts. They would point into a temporary folder.
        request = request with { Bundle = request.Bundle with { ProjectDirectory = null, RegistryLogins = [] } };
        if (ComposeReader.Read(request.Stack, request.Bundle) is ComposeReadResult.ValidationFailure failure)
            throw ApiProblemFactory.CreateInvalidCompose([.. failure.Problems.Select(problem => $"{problem}")]);

        var input = JsonSerializer.SerializeToUtf8Bytes(request, ApiJsonContext.Default.SwarmDeployRequest);
        if (input.Length > MaxInputBytes)
            throw ApiProblemFactory.CreateTooLarge(
                $"The files of a Swarm stack may have {MaxInputBytes >> 10} KiB together."
            );

        var subject = $"{swarm.Subject}/{request.Stack}";
        if (change.Tx.State.GetLatestBatch(subject).Find(operation => operation.IsActive) is { } earlier)
            throw ApiProblemFactory.CreateConflict(
                $"Operation {earlier.Id} still deploys this stack. Wait for it, or cancel it."
            );

        change.RecordEvent(
            ResourceEventType.StackDeployed,
            $"{change.Actor} deployed stack {request.Stack} to {swarm}."
        );
        return new NodeOperationBatch(change).Add(
            NodeOperationType.DeploySwarmStack,
            subject,
            manager.NodeId,
            ResourceOperationPlanner.Timeout,
            operation => operation with { SealedInput = cipher.Seal(input), Swarm = swarm.Name }
        );
    }

    public bool CanRun(NodeOperationType type) => type == NodeOperationType.DeploySwarmStack;

    public Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        var swarm = attempt.State.GetResource(ResourceKind.Swarm, attempt.Operation.Swarm!);
        var request = JsonSerializer.Deserialize(
            cipher.Open(attempt.Operation.SealedInput),
            ApiJsonContext.Default.SwarmDeployRequest
        )!;
        return attempt.SendAsync(new NodeCommand.DeploySwarmStack(swarm.Swarm!, request.Stack, request.Bundle), ct);
    }
}
