using Gantry.Model.Certificates;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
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
using Gantry.Store.Tables;

namespace Gantry.Store;

/// <summary>
/// The cluster's state at one revision. Immutable: read it from any thread, and keep it as long as needed.
/// </summary>
/// <remarks>
/// Every enumeration has one order, the same in every process: names by ordinal, ids by
/// <see cref="Model.Ids.RandomId"/>, revisions by number, tasks of a service by slot and age, deployments of a stack by
/// age.
/// </remarks>
internal sealed class Snapshot
{
    public static readonly Snapshot Empty = new(ClusterRevision.None, StateTables.Empty);

    internal Snapshot(ClusterRevision revision, StateTables tables)
    {
        Revision = revision;
        Tables = tables;
    }

    public ClusterRevision Revision { get; }

    public ClusterSettings Settings =>
        Tables.Settings.Find(StoredObjectKey.Settings.Name)
        ?? throw new InvalidOperationException("Cannot read the cluster settings, because the store is not open.");

    /// <summary>The data version of the stored objects. Those in memory always have that of this build.</summary>
    public int DataVersion => FindByName<StoredDataVersion>(StoredDataVersion.Name)?.Version ?? 0;

    public IEnumerable<Stack> Stacks => Tables.Stacks.Values;

    public IEnumerable<Service> Services => Tables.Services.Values;

    public IEnumerable<ServiceTask> Tasks => Tables.Tasks.Values;

    public IEnumerable<Node> Nodes => Tables.Nodes.Values;

    public IEnumerable<Network> Networks => Tables.Networks.Values;

    public IEnumerable<Volume> Volumes => Tables.Volumes.Values;

    public IEnumerable<Deployment> Deployments => Tables.Deployments.Values;

    public IEnumerable<JoinToken> JoinTokens => Tables.JoinTokens.Values;

    /// <summary>The images of each node that has reported them.</summary>
    public IEnumerable<ImageInventory> Images => Tables.Images.Values;

    /// <summary>All versions of all secrets and configs.</summary>
    public IEnumerable<StoredSecretVersion> Secrets => Tables.Secrets.Rows.Select(r => (StoredSecretVersion)r.Value!);

    public IEnumerable<JobRun> JobRuns => Tables.JobRuns.Rows.Select(r => (JobRun)r.Value!);

    public IEnumerable<StoredIngressCertificate> Certificates => GetAll<StoredIngressCertificate>();

    public IEnumerable<User> Users => GetAll<User>();

    public IEnumerable<UserGroup> UserGroups => GetAll<UserGroup>();

    public IEnumerable<Credential> Credentials => Tables.Credentials.Values;

    /// <summary>The event seals, oldest first.</summary>
    public IEnumerable<EventSeal> EventSeals => Tables.EventSeals.Values;

    /// <summary>The objects of all kinds that have an encrypted value.</summary>
    public IEnumerable<IEncryptedObject> EncryptedObjects =>
        ObjectTypeRegistry
            .FindAll<IEncryptedObject>()
            .SelectMany(kind => kind.GetTable(Tables).Rows, (_, row) => (IEncryptedObject)row.Value!)
            .Where(stored => stored.Ciphertext.Length > 0);

    internal StateTables Tables { get; }

    public Stack? FindStack(string name) => Tables.Stacks.Find(name);

    public StackRevision? FindStackRevision(string stack, int number) => Tables.StackRevisions.Find(stack, number);

    /// <summary>Returns the revision that a stack is meant to run; null if it has none.</summary>
    public StackRevision? FindNewestRevision(string stack) =>
        FindStack(stack) is { } found ? FindStackRevision(stack, found.Revision) : null;

    public IEnumerable<StackRevision> GetRevisions(string stack) => Tables.StackRevisions.GetByOwner(stack);

    public Service? Find(ServiceId id) => Tables.Services.Find(id.Value);

    public Service? FindService(string stack, string name) => Tables.ServicesByStack.Find(stack, name);

    /// <summary>Services with a task that has yet to start, end or be removed, in no order.</summary>
    public IReadOnlySet<ServiceId> UnsettledServices => Tables.TaskIndex.UnsettledServices;

    /// <summary>Services with a task that needs a node, by stack and name.</summary>
    public IEnumerable<Service> WaitingServices =>
        UnsettledServices
            .Where(id => Tables.TaskIndex.GetGroup(id).Waiting > 0)
            .Select(Find)
            .OfType<Service>()
            .OrderBy(service => service.Stack, StringComparer.Ordinal)
            .ThenBy(service => service.Name, StringComparer.Ordinal)
            .ThenBy(service => service.Id);

    public IEnumerable<Service> GetServices(string stack) => Tables.ServicesByStack.GetGroup(stack);

    public ServiceRevision? FindRevision(ServiceId id, int number) => Tables.ServiceRevisions.Find(id.Value, number);

    public IEnumerable<ServiceRevision> GetRevisions(ServiceId id) => Tables.ServiceRevisions.GetByOwner(id.Value);

    public ServiceTask? Find(TaskId id) => Tables.Tasks.Find(id.Value);

    public IEnumerable<ServiceTask> GetTasks(ServiceId id) => Tables.TaskIndex.GetGroup(id).Tasks;

    public IEnumerable<ServiceTask> GetTasksOnNode(NodeId id) => Tables.TaskIndex.GetGroup(id).Tasks;

    /// <summary>
    /// Returns a different object whenever any task of the service has changed: compare by reference.
    /// </summary>
    public object? GetTasksChangeToken(ServiceId id) => Tables.TaskIndex.ByService.GetValueOrDefault(id);

    /// <summary>Like <see cref="GetTasksChangeToken"/>, for the tasks on a node.</summary>
    public object? GetNodeChangeToken(NodeId id) => Tables.TaskIndex.ByNode.GetValueOrDefault(id);

    /// <summary>The sum of the reservations of tasks that hold resources on the node.</summary>
    public ComputeResources GetReservedResources(NodeId id) => Tables.TaskIndex.GetGroup(id).Reserved;

    /// <summary>The number of tasks that hold resources on the node, including those that reserve nothing.</summary>
    public int CountReservingTasks(NodeId id) => Tables.TaskIndex.GetGroup(id).Reserving;

    /// <summary>The runs of a job, oldest first.</summary>
    public IEnumerable<JobRun> GetRuns(ServiceId id) => Tables.JobRuns.GetByOwner(id.Value);

    public JobRun? FindRun(ServiceId id, int number) => Tables.JobRuns.Find(id.Value, number);

    public Node? Find(NodeId id) => Tables.Nodes.Find(id.Value);

    public Node? FindNode(string name) => Tables.NodesByName.Find("", name);

    /// <summary>Returns the name of a node, or its ID if it was removed.</summary>
    public string GetNodeName(NodeId node) => Find(node)?.Name ?? node.Value.Shown;

    public Network? FindNetwork(string name) => Tables.Networks.Find(name);

    public IEnumerable<Network> GetNetworks(string stack) => Tables.NetworksByStack.GetGroup(stack);

    public Volume? FindVolume(string name) => Tables.Volumes.Find(name);

    public IEnumerable<Volume> GetVolumes(string stack) => Tables.VolumesByStack.GetGroup(stack);

    public Deployment? Find(DeploymentId id) => Tables.Deployments.Find(id.Value);

    /// <summary>Returns the deployments, oldest first.</summary>
    public IEnumerable<Deployment> GetDeployments(string stack) => Tables.DeploymentsByStack.GetGroup(stack);

    /// <summary>Returns all objects of a kind that is identified by its name, ordered by name.</summary>
    public IEnumerable<T> GetAll<T>()
        where T : class => GetNameTable<T>().Values;

    /// <summary>Returns an object of a kind that is identified by its name, or null.</summary>
    public T? FindByName<T>(string name)
        where T : class => GetNameTable<T>().Find(name);

    public StoredIngressCertificate? FindCertificate(string name) => FindByName<StoredIngressCertificate>(name);

    public User? FindUser(string name) => FindByName<User>(name);

    public UserGroup? FindUserGroup(string name) => FindByName<UserGroup>(name);

    public Credential? Find(CredentialId id) => Tables.Credentials.Find(id.Value);

    /// <returns>The current version; null when there is none.</returns>
    public StoredSecretVersion? FindSecret(SecretKind kind, string name) =>
        GetSecretVersions(kind, name).LastOrDefault(version => !version.IsForCommand);

    public StoredSecretVersion? FindSecret(SecretKind kind, string name, int version) =>
        Tables.Secrets.Find(StoredObjectKey.GetSecretOwner(kind, name), version);

    /// <summary>Returns the versions, oldest first.</summary>
    public IEnumerable<StoredSecretVersion> GetSecretVersions(SecretKind kind, string name) =>
        Tables.Secrets.GetByOwner(StoredObjectKey.GetSecretOwner(kind, name));

    public ImageInventory? FindImageInventory(NodeId id) => Tables.Images.Find(id.Value);

    public JoinToken? Find(JoinTokenId id) => Tables.JoinTokens.Find(id.Value);

    /// <returns>An object other than the claimant that holds one of these; null when all are free.</returns>
    public ResourceClaimHolder? FindClaim(StoredObjectKey claimant, IReadOnlyList<ExclusiveResourceClaim> claims) =>
        Tables.Claims.FindOther(claimant, claims);

    /// <summary>The revision that last changed the object, for If-Match. Null when there is no such object.</summary>
    public ClusterRevision? GetModifiedRevision(StoredObjectKey key)
    {
        var row = Read(key);
        return row.Value is null ? null : Revision with { Number = row.ModifiedAt };
    }

    internal VersionedValue<object> Read(in StoredObjectKey key) => Tables.GetTable(key.Kind).Read(key);

    private NameTable<T> GetNameTable<T>()
        where T : class =>
        ObjectTypeRegistry.GetDescriptor<T>().GetTable(Tables) as NameTable<T>
        ?? throw new InvalidOperationException($"{typeof(T).Name} is not stored by name.");
}
