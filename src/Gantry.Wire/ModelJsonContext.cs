using System.Text.Json.Serialization;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Certificates;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ingress;
using Gantry.Model.Jobs;
using Gantry.Model.Managers;
using Gantry.Model.Migrations;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Model.Users;
using Gantry.Model.Volumes;

namespace Gantry.Wire;

/// <summary>
/// JSON format for the store and the wire: always used through <see cref="JsonWithoutDefaults"/>. Unknown members are
/// ignored.
/// </summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    IgnoreReadOnlyProperties = true,
    RespectNullableAnnotations = true,
    AllowOutOfOrderMetadataProperties = true
)]
[JsonSerializable(typeof(TunnelStatus))]
[JsonSerializable(typeof(ManagerMember))]
[JsonSerializable(typeof(ManagerJoinRequest))]
[JsonSerializable(typeof(ManagerJoinResponse))]
[JsonSerializable(typeof(BlobInventory))]
[JsonSerializable(typeof(BlobSyncPlan))]
[JsonSerializable(typeof(ManagerPing))]
[JsonSerializable(typeof(ManagerPingResponse))]
[JsonSerializable(typeof(RoundRobinCursor))]
[JsonSerializable(typeof(StoredDataVersion))]
[JsonSerializable(typeof(Stack))]
[JsonSerializable(typeof(StackRevision))]
[JsonSerializable(typeof(StackSpec))]
[JsonSerializable(typeof(Bundle))]
[JsonSerializable(typeof(Service))]
[JsonSerializable(typeof(ServiceRevision))]
[JsonSerializable(typeof(ServiceTask))]
[JsonSerializable(typeof(Node))]
[JsonSerializable(typeof(Network))]
[JsonSerializable(typeof(Volume))]
[JsonSerializable(typeof(Deployment))]
[JsonSerializable(typeof(JobRun))]
[JsonSerializable(typeof(EventBatch))]
[JsonSerializable(typeof(EventSeal))]
[JsonSerializable(typeof(ClusterSettings))]
[JsonSerializable(typeof(RegistryLogin))]
[JsonSerializable(typeof(ManagerToWorkerMessage))]
[JsonSerializable(typeof(WorkerHelloResponse))]
[JsonSerializable(typeof(WorkerHello))]
[JsonSerializable(typeof(Heartbeat))]
[JsonSerializable(typeof(HeartbeatResponse))]
[JsonSerializable(typeof(NodeReport))]
[JsonSerializable(typeof(JoinToken))]
[JsonSerializable(typeof(IReadOnlyList<ServiceNetworkEndpoints>))]
[JsonSerializable(typeof(JoinRequest))]
[JsonSerializable(typeof(JoinResponse))]
[JsonSerializable(typeof(CertificateRenewalRequest))]
[JsonSerializable(typeof(TaskStatusReport))]
[JsonSerializable(typeof(NodeCommand))]
[JsonSerializable(typeof(NodeCommandResponse))]
[JsonSerializable(typeof(InitializedSwarm))]
[JsonSerializable(typeof(IReadOnlyList<TaskResourceUsage>))]
[JsonSerializable(typeof(IReadOnlyList<PrunedImage>))]
[JsonSerializable(typeof(ImageInventory))]
[JsonSerializable(typeof(StoredSecretVersion))]
[JsonSerializable(typeof(SecretValue))]
[JsonSerializable(typeof(ImageTransferRequest))]
[JsonSerializable(typeof(ImageOffer))]
[JsonSerializable(typeof(ImageOfferResponse))]
[JsonSerializable(typeof(ImageLayout))]
[JsonSerializable(typeof(LayerRequest))]
[JsonSerializable(typeof(ImageTransferResult))]
[JsonSerializable(typeof(VolumeOperationResult))]
[JsonSerializable(typeof(NodeUpgradeResult))]
[JsonSerializable(typeof(VolumeCopy))]
[JsonSerializable(typeof(VolumeCopyPass))]
[JsonSerializable(typeof(IReadOnlyList<StaleVolume>))]
[JsonSerializable(typeof(StandbyDamage))]
[JsonSerializable(typeof(StandbyState))]
[JsonSerializable(typeof(DateTimeOffset?))]
[JsonSerializable(typeof(BackupRepository))]
[JsonSerializable(typeof(RepositoryAccess))]
[JsonSerializable(typeof(VolumeBackup))]
[JsonSerializable(typeof(FileComparison))]
[JsonSerializable(typeof(IReadOnlyList<BackendTraffic>))]
[JsonSerializable(typeof(IReadOnlyList<HeldPort>))]
[JsonSerializable(typeof(IReadOnlyList<VolumeDiskUsage>))]
[JsonSerializable(typeof(NodeNetworkStatus))]
[JsonSerializable(typeof(StoredIngressCertificate))]
[JsonSerializable(typeof(User))]
[JsonSerializable(typeof(UserGroup))]
[JsonSerializable(typeof(Credential))]
[JsonSerializable(typeof(IngressConfig))]
[JsonSerializable(typeof(IngressStatus))]
public sealed partial class ModelJsonContext : JsonSerializerContext;
