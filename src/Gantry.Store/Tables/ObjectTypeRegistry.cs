using System.Text.Json.Serialization;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Certificates;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Images;
using Gantry.Model.Importing;
using Gantry.Model.Jobs;
using Gantry.Model.Managers;
using Gantry.Model.Migrations;
using Gantry.Model.Networks;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Notifications;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Provisioning;
using Gantry.Model.Registries;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Model.Upgrades;
using Gantry.Model.Users;
using Gantry.Model.Volumes;
using Gantry.Wire;

namespace Gantry.Store.Tables;

/// <summary>All kinds of objects in the store, each with its key, its indexes and its unique claims.</summary>
internal static class ObjectTypeRegistry
{
    /// <summary>All kinds, in the order of their numbers.</summary>
    public static readonly IReadOnlyList<ObjectTypeDescriptor> All =
    [
        new ObjectTypeDescriptor<ClusterSettings>(
            StoredObjectKind.Settings,
            "cluster settings",
            _ => StoredObjectKey.Settings,
            t => t.Settings,
            (t, change) => t with { Settings = change.GetTable<NameTable<ClusterSettings>>() }
        ),
        new ObjectTypeDescriptor<Stack>(
            StoredObjectKind.Stack,
            "stack",
            s => StoredObjectKey.FromStack(s.Name),
            t => t.Stacks,
            (t, change) => t with { Stacks = change.GetTable<NameTable<Stack>>() }
        )
        {
            Unique = s => s.IsRemoved ? [] : s.Claims,
        },
        new ObjectTypeDescriptor<StackRevision>(
            StoredObjectKind.StackRevision,
            "stack revision",
            r => StoredObjectKey.FromStackRevision(r.Stack, r.Number),
            t => t.StackRevisions,
            (t, change) => t with { StackRevisions = change.GetTable<NumberedRevisionTable<string, StackRevision>>() }
        ),
        new ObjectTypeDescriptor<Service>(
            StoredObjectKind.Service,
            "service",
            s => StoredObjectKey.FromId(s.Id),
            t => t.Services,
            (t, change) =>
                t with
                {
                    Services = change.GetTable<IdTable<Service>>(),
                    ServicesByStack = t.ServicesByStack.With(change.Old, change.New, s => s.Stack, s => s.Name),
                }
        )
        {
            Unique = s => [new ExclusiveResourceClaim($"service name {s.FullName}")],
        },
        new ObjectTypeDescriptor<ServiceRevision>(
            StoredObjectKind.ServiceRevision,
            "service revision",
            r => StoredObjectKey.FromRevision(r.ServiceId, r.Number),
            t => t.ServiceRevisions,
            (t, change) =>
                t with
                {
                    ServiceRevisions = change.GetTable<NumberedRevisionTable<RandomId, ServiceRevision>>(),
                }
        ),
        new ObjectTypeDescriptor<ServiceTask>(
            StoredObjectKind.Task,
            "task",
            task => StoredObjectKey.FromId(task.Id),
            t => t.Tasks,
            (t, change) =>
                t with
                {
                    Tasks = change.GetTable<IdTable<ServiceTask>>(),
                    TaskIndex = t.TaskIndex.With(change.Old, change.New),
                }
        ),
        new ObjectTypeDescriptor<Node>(
            StoredObjectKind.Node,
            "node",
            n => StoredObjectKey.FromId(n.Id),
            t => t.Nodes,
            (t, change) =>
                t with
                {
                    Nodes = change.GetTable<IdTable<Node>>(),
                    NodesByName = t.NodesByName.With(change.Old, change.New, _ => "", n => n.Name),
                }
        )
        {
            Unique = n => [new ExclusiveResourceClaim($"node name {n.Name}")],
        },
        new ObjectTypeDescriptor<Network>(
            StoredObjectKind.Network,
            "network",
            n => StoredObjectKey.FromNetwork(n.Name),
            t => t.Networks,
            (t, change) =>
                t with
                {
                    Networks = change.GetTable<NameTable<Network>>(),
                    NetworksByStack = t.NetworksByStack.With(change.Old, change.New, n => n.Stack, n => n.Name),
                }
        ),
        new ObjectTypeDescriptor<Volume>(
            StoredObjectKind.Volume,
            "volume",
            v => StoredObjectKey.FromVolume(v.Name),
            t => t.Volumes,
            (t, change) =>
                t with
                {
                    Volumes = change.GetTable<NameTable<Volume>>(),
                    VolumesByStack = t.VolumesByStack.With(change.Old, change.New, v => v.Stack, v => v.Name),
                }
        ),
        new ObjectTypeDescriptor<Deployment>(
            StoredObjectKind.Deployment,
            "deployment",
            d => StoredObjectKey.FromId(d.Id),
            t => t.Deployments,
            (t, change) =>
                t with
                {
                    Deployments = change.GetTable<IdTable<Deployment>>(),
                    DeploymentsByStack = t.DeploymentsByStack.With(
                        change.Old,
                        change.New,
                        d => d.Stack,
                        d => (d.CreatedAt, d.Id)
                    ),
                }
        ),
        DescribeNamed<StoredRegistryLogin>(11, "registry", ApiJsonContext.Default, login => login.GetName()),
        new ObjectTypeDescriptor<JoinToken>(
            StoredObjectKind.JoinToken,
            "join token",
            j => StoredObjectKey.FromId(j.Id),
            t => t.JoinTokens,
            (t, change) => t with { JoinTokens = change.GetTable<IdTable<JoinToken>>() }
        ),
        new ObjectTypeDescriptor<ImageInventory>(
            StoredObjectKind.ImageInventory,
            "list of images",
            i => StoredObjectKey.FromImages(i.NodeId),
            t => t.Images,
            (t, change) => t with { Images = change.GetTable<IdTable<ImageInventory>>() }
        ),
        new ObjectTypeDescriptor<StoredSecretVersion>(
            StoredObjectKind.Secret,
            "secret or config",
            s => StoredObjectKey.FromSecret(s.Kind, s.Name, s.Version),
            t => t.Secrets,
            (t, change) => t with { Secrets = change.GetTable<NumberedRevisionTable<string, StoredSecretVersion>>() }
        ),
        new ObjectTypeDescriptor<JobRun>(
            StoredObjectKind.JobRun,
            "job run",
            r => StoredObjectKey.FromRun(r.ServiceId, r.Number),
            t => t.JobRuns,
            (t, change) => t with { JobRuns = change.GetTable<NumberedRevisionTable<RandomId, JobRun>>() }
        ),
        DescribeNamed<StoredIngressCertificate>(16, "certificate", ModelJsonContext.Default, certificate =>
            certificate.Name
        ),
        DescribeNamed<User>(17, "user", ModelJsonContext.Default, user => user.Name),
        DescribeNamed<UserGroup>(18, "group", ModelJsonContext.Default, group => group.Name),
        new ObjectTypeDescriptor<Credential>(
            StoredObjectKind.Credential,
            "credential",
            c => StoredObjectKey.FromId(c.Id),
            t => t.Credentials,
            (t, change) => t with { Credentials = change.GetTable<IdTable<Credential>>() }
        ),
        new ObjectTypeDescriptor<EventSeal>(
            StoredObjectKind.EventSeal,
            "seal of events",
            s => StoredObjectKey.FromEventSeal(s.After),
            t => t.EventSeals,
            (t, change) => t with { EventSeals = change.GetTable<NameTable<EventSeal>>() }
        ),
        DescribeNamed<BackupSettings>(21, "backup settings", ApiJsonContext.Default, _ => BackupSettings.Name),
        DescribeNamed<BackupStatus>(22, "backup status", ApiJsonContext.Default, status => status.Name),
        DescribeNamed<ManagerMember>(23, "manager", ModelJsonContext.Default, member => $"{member.NodeId}"),
        DescribeNamed<SharedKeyFiles>(24, "shared keys", ModelJsonContext.Default, _ => SharedKeyFiles.Name),
        DescribeNamed<ClusterUpgrade>(25, "upgrade", ApiJsonContext.Default, _ => ClusterUpgrade.Name),
        DescribeNamed<IdempotencyRecord>(26, "idempotency key", ApiJsonContext.Default, key => key.Name),
        DescribeNamed<RegistryManifest>(27, "image", RegistryManifestJsonContext.Default, image => image.GetIdentity()),
        DescribeNamed<NotificationChannel>(28, "notification channel", ApiJsonContext.Default, c => c.Name),
        DescribeNamed<Silence>(29, "silence", ApiJsonContext.Default, silence => silence.Subject),
        DescribeNamed<AuditArchive>(30, "audit archive", ApiJsonContext.Default, archive => $"{archive.After:D19}"),
        DescribeNamed<AuditForwarding>(31, "audit forwarding", ApiJsonContext.Default, _ => AuditForwarding.Name),
        DescribeNamed<NodeOperation>(32, "operation", ApiJsonContext.Default, o => NodeOperation.GetKey(o.Id)),
        DescribeNamed<ProvisionedResource>(33, "resource", ApiJsonContext.Default, r => r.Subject),
        DescribeNamed<StackImport>(34, "import", ApiJsonContext.Default, import => import.Subject),
        DescribeNamed<StoredProjectTree>(35, "project tree", ApiJsonContext.Default, tree =>
            StoredProjectTree.FormatName(tree.Stack, tree.Digest)
        ),
        DescribeNamed<BackupRepository>(36, "backup repository", ModelJsonContext.Default, r => r.Name),
        DescribeNamed<VolumeBackup>(37, "backup", ModelJsonContext.Default, backup => backup.Id),
        DescribeNamed<StackKey>(38, "stack key", ApiJsonContext.Default, key => key.Stack),
        DescribeNamed<GitSource>(39, "git source", ApiJsonContext.Default, source => source.Stack),
        DescribeNamed<ImageCheck>(40, "image check", ApiJsonContext.Default, check => check.Service),
        DescribeNamed<DnsProvider>(41, "DNS provider", ApiJsonContext.Default, provider => provider.Domain),
        DescribeNamed<StoredFileAnswers>(42, "file answers", ApiJsonContext.Default, answers => answers.Stack),
        DescribeNamed<RoundRobinCursor>(43, "round robin cursor", ModelJsonContext.Default, _ => RoundRobinCursor.Name),
        DescribeNamed<StackEnvironment>(44, "stack environment", ApiJsonContext.Default, environment =>
            environment.Stack
        ),
        DescribeNamed<StoredDataVersion>(45, "data version", ModelJsonContext.Default, _ => StoredDataVersion.Name),
    ];

    private static readonly ObjectTypeDescriptor?[] ByKind =
    [
        .. Enumerable
            .Range(0, All.Max(n => (int)n.Kind) + 1)
            .Select(kind => All.SingleOrDefault(n => (int)n.Kind == kind)),
    ];

    private static readonly Dictionary<Type, ObjectTypeDescriptor> ByType = All.ToDictionary(n => n.Type);

    /// <summary>Returns the kinds whose objects are of this type, or implement it.</summary>
    public static IEnumerable<ObjectTypeDescriptor> FindAll<T>() =>
        All.Where(kind => kind.Type.IsAssignableTo(typeof(T)));

    /// <exception cref="StoreOpenException">A newer version wrote the record.</exception>
    public static ObjectTypeDescriptor GetDescriptor(StoredObjectKind kind) =>
        (uint)kind < (uint)ByKind.Length && ByKind[(int)kind] is { } entity
            ? entity
            : throw new StoreOpenException(
                $"The database contains objects of kind {(int)kind}, which this version of Gantry does not support. Install a newer version."
            );

    /// <param name="value">A record from the store.</param>
    public static ObjectTypeDescriptor GetDescriptor(object value) => ByType[value.GetType()];

    public static ObjectTypeDescriptor GetDescriptor<T>() => ByType[typeof(T)];

    /// <summary>
    /// Describes a kind that is identified by its name and has no index. It needs no other code in the store.
    /// </summary>
    /// <param name="number">Written to disk: never change or reuse one.</param>
    /// <param name="json">The JSON context that lists <typeparamref name="T"/>.</param>
    private static ObjectTypeDescriptor<T> DescribeNamed<T>(
        int number,
        string displayName,
        JsonSerializerContext json,
        Func<T, string> getName
    )
        where T : class =>
        new(
            (StoredObjectKind)number,
            displayName,
            value => StoredObjectKey.FromName((StoredObjectKind)number, getName(value)),
            tables => tables.GetNameTable<T>(),
            (tables, change) => tables with { NameTables = tables.NameTables.SetItem(typeof(T), change.Table) }
        )
        {
            JsonOptions = JsonWithoutDefaults.GetOptions(json),
        };
}
