using Gantry.Manager.Control;
using Gantry.Manager.Security;
using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Api;

/// <summary>All commands that a user can issue.</summary>
internal sealed record ControlOperations(
    DeployStackOperation DeployStack,
    RemoveStackOperation RemoveStack,
    StopStackOperation StopStack,
    RollBackStackOperation RollBackStack,
    RolloutControlOperation ChangeRollout,
    ScaleServiceOperation ScaleService,
    UpdateServiceOperation UpdateService,
    RestartServiceOperation RestartService,
    RollBackServiceOperation RollBackService,
    RemoveServiceOperation RemoveService,
    UpdateNodeSettingsOperation UpdateNode,
    DeclareNodeLostOperation DeclareNodeLost,
    RemoveNodeOperation RemoveNode,
    RemoveVolumeOperation RemoveVolume,
    ChangeVolumeHomeOperation ChangeVolumeHome,
    VolumeCopyInspector VolumeCopies,
    UpdateClusterSettingsOperation UpdateCluster,
    RotateCaOperation RotateCa,
    RebalanceTasksOperation Rebalance,
    JoinNodeOperation JoinNode,
    JoinTokenOperations JoinTokens,
    StoreRegistryLoginOperation LoginRegistry,
    RemoveRegistryLoginOperation RemoveRegistry,
    ImageDigestLookup Images,
    JobOperations Jobs,
    OneOffCommandOperation RunOnce,
    StoreSecretOperation SetSecret,
    RemoveSecretOperation RemoveSecret,
    RollBackSecretOperation RollbackSecret,
    PruneSecretVersionsOperation PruneSecret,
    StoreCertificateOperation StoreCertificate,
    RemoveCertificateOperation RemoveCertificate,
    PauseServiceIngressOperation PauseIngress,
    RotateDataKeyOperation RotateDataKey,
    UnlockSecretsOperation UnlockSecrets,
    UserOperations Users,
    CredentialOperations Credentials,
    DataKeyCipher Secrets)
{
    public DecryptionCheck Decryption { get; } = new(Secrets);

    /// <param name="readCompose">Reads the compose files of a bundle for the stack with this name.</param>
    /// <param name="managers">Addresses of the managers for workers, <c>https://host:port</c>.</param>
    /// <param name="reserved">Ports that this server listens on.</param>
    public static ControlOperations For(
        StateStore store,
        IdGenerator ids,
        TimeProvider time,
        DataKeyCipher secrets,
        EncryptionKeyStore keys,
        WorkerStreamOpener streams,
        ClusterCertificateAuthority authority,
        Func<IReadOnlyList<string>> managers,
        Func<string, Bundle, ComposeReadOutcome> readCompose,
        IReadOnlyList<ServerListeningPort> reserved)
    {
        var run = new ControlOperationExecutor(store, ids, time);
        var checks = new StackAdmissionChecks(reserved);
        var logins = new EncryptedRegistryLoginWriter(secrets, time);
        var images = new ImageDigestLookup(store, secrets, streams, time);
        var volumes = new VolumeCopyInspector(store, streams, time);
        return new ControlOperations(
            new DeployStackOperation(run, checks, secrets, logins, images, volumes, readCompose),
            new RemoveStackOperation(run),
            new StopStackOperation(run),
            new RollBackStackOperation(run, checks),
            new RolloutControlOperation(store, time),
            new ScaleServiceOperation(run),
            new UpdateServiceOperation(run, logins),
            new RestartServiceOperation(run),
            new RollBackServiceOperation(run),
            new RemoveServiceOperation(run),
            new UpdateNodeSettingsOperation(store, time),
            new DeclareNodeLostOperation(store, time),
            new RemoveNodeOperation(store, time),
            new RemoveVolumeOperation(store, streams, time),
            new ChangeVolumeHomeOperation(store, ids, time),
            volumes,
            new UpdateClusterSettingsOperation(store, time),
            new RotateCaOperation(store, authority, time),
            new RebalanceTasksOperation(store, time),
            new JoinNodeOperation(store, ids, authority, managers, time),
            new JoinTokenOperations(store, ids, authority, time),
            new StoreRegistryLoginOperation(store, secrets, streams, time),
            new RemoveRegistryLoginOperation(store, time),
            images,
            new JobOperations(store, ids, time),
            new OneOffCommandOperation(store, ids, time),
            new StoreSecretOperation(store, secrets, ids, time),
            new RemoveSecretOperation(store, time),
            new RollBackSecretOperation(store, secrets, ids, time),
            new PruneSecretVersionsOperation(store, time),
            new StoreCertificateOperation(store, secrets, time),
            new RemoveCertificateOperation(store, time),
            new PauseServiceIngressOperation(store, time),
            new RotateDataKeyOperation(store, secrets, time),
            new UnlockSecretsOperation(store, secrets, keys, time),
            new UserOperations(store, time),
            new CredentialOperations(store, secrets, ids, time),
            secrets);
    }
}
