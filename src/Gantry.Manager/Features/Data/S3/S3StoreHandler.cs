using System.Security.Cryptography;
using Gantry.Backup;
using Gantry.Backup.Storage;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Cluster.Provisioning;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.NodeOperations;
using Gantry.Model.Provisioning;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.S3;

/// <summary>Runs an S3 store as an ordinary stack of the same name.</summary>
internal sealed class S3StoreHandler(StateStore store, StackDeployer stacks, ResourceCredentialsCipher credentials)
    : ResourceHandler
{
    /// <summary>Its value is the ID of the resource.</summary>
    private const string OwnerLabel = "gantry.s3";

    public override ResourceKind Kind => ResourceKind.S3;

    public override bool CanRun(NodeOperationType type) =>
        type is NodeOperationType.DeployS3 or NodeOperationType.RemoveS3;

    public override Task<string?> FindDriftAsync(
        ProvisionedResource resource,
        ResourceMember member,
        CancellationToken ct
    ) =>
        Task.FromResult(
            store.Current.FindStack(resource.Name) switch
            {
                null or { IsRemoved: true } => "Its stack was removed.",
                { IsStopped: true } => "Its stack was stopped.",
                { Revision: var revision } when $"{revision}" != member.ExternalId =>
                    "Its stack was deployed from other files.",
                _ when store.Current.FindService(resource.Name, S3StackFile.Service) is not { WantedReplicas: 1 } =>
                    "Its service was scaled or removed.",
                _ => null,
            }
        );

    protected override async Task RunAsync(
        NodeOperationAttempt attempt,
        ProvisionedResource resource,
        ResourceMember member,
        CancellationToken ct
    )
    {
        var isForeign =
            attempt.State.FindStack(resource.Name) is { } stack
            && stack.Labels.GetValueOrDefault(OwnerLabel) != resource.Id;
        if (attempt.Operation.Type == NodeOperationType.RemoveS3)
        {
            if (!isForeign)
                await stacks.RemoveAsync(resource.Name, resource.DeletesData, attempt.Caller, ct);
            if (!resource.DeletesData && member.IsJoined)
                await attempt.LogAsync($"The data is kept in volume {resource.Name}_{resource.Spec.S3!.Type}.", ct);
            await DeleteMemberAsync(attempt, resource, member, ct);
            return;
        }

        if (isForeign)
            throw new NodeOperationException(
                $"Stack {resource.Name} does not belong to this S3 store. Remove one of the two."
            );

        var key = await GetKeyAsync(attempt, resource, ct);
        var request = new DeployRequest(S3StackFile.Create(resource.Spec.S3!, member.Name, key))
        {
            Labels = new Dictionary<string, string> { [OwnerLabel] = resource.Id },
        };
        await attempt.LogAsync($"Deploying stack {resource.Name}. Follow it with 'gantry ps {resource.Name}'.", ct);
        if (
            await stacks.DeployAsync(
                resource.Name,
                new DeployInput(request, new DeployCause.Upload()),
                attempt.Caller,
                ct
            ) is
            { } problem
        )
            throw new NodeOperationException($"Stack {resource.Name} did not start: {problem}");

        await CreateBucketAsync(resource.Spec.S3!, key, ct);
        await attempt.UpdateAsync(
            change =>
                Update(change, resource, stored =>
                    WithJoined(stored, member, $"{change.Tx.State.FindStack(resource.Name)?.Revision}")
                ),
            ct
        );
    }

    private static async Task CreateBucketAsync(S3StoreOptions options, S3Credentials key, CancellationToken ct)
    {
        using var s3 = new S3BackupStorage(
            new S3Address($"{S3Address.Scheme}{options.Bucket}", options.GetEndpoint(), S3StoreOptions.Region),
            key
        );
        try
        {
            await s3.EnsureBucketAsync(ct);
        }
        catch (BackupException ex)
        {
            throw new NodeOperationException(
                $"Cannot create the bucket at {options.GetEndpoint()}: {ex.InnerException?.Message}",
                ex
            )
            {
                IsTransient = true,
            };
        }
    }

    // Stored before the first deploy, so that a repeated attempt uses the same key.
    private async Task<S3Credentials> GetKeyAsync(
        NodeOperationAttempt attempt,
        ProvisionedResource resource,
        CancellationToken ct
    )
    {
        if (credentials.Open(resource).S3 is { } existing)
            return existing;

        var key = new S3Credentials(
            RandomNumberGenerator.GetHexString(20),
            RandomNumberGenerator.GetHexString(40, lowercase: true)
        );
        await attempt.UpdateAsync(
            change =>
                Update(change, resource, stored => credentials.Seal(stored, new ResourceCredentials { S3 = key })),
            ct
        );
        return key;
    }
}
