using System.Collections.Immutable;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Model.Users;
using Gantry.Model.Volumes;

namespace Gantry.Store.Tables;

/// <summary>All tables and their indexes at one revision.</summary>
internal sealed record StateTables
{
    public static readonly StateTables Empty = new();

    public NameTable<ClusterSettings> Settings { get; init; } = NameTable<ClusterSettings>.Empty;

    public NameTable<Stack> Stacks { get; init; } = NameTable<Stack>.Empty;

    public NumberedRevisionTable<string, StackRevision> StackRevisions { get; init; } =
        new(
            key => key.Name,
            ImmutableSortedDictionary.Create<string, ImmutableSortedDictionary<int, VersionedValue<StackRevision>>>(
                StringComparer.Ordinal
            )
        );

    public IdTable<Service> Services { get; init; } = IdTable<Service>.Empty;

    public NameIndex<string, Service> ServicesByStack { get; init; } = NameIndex<string, Service>.Empty;

    public NumberedRevisionTable<RandomId, ServiceRevision> ServiceRevisions { get; init; } =
        new(
            key => key.Id,
            ImmutableSortedDictionary<RandomId, ImmutableSortedDictionary<int, VersionedValue<ServiceRevision>>>.Empty
        );

    public IdTable<ServiceTask> Tasks { get; init; } = IdTable<ServiceTask>.Empty;

    public TaskIndex TaskIndex { get; init; } = TaskIndex.Empty;

    public IdTable<Node> Nodes { get; init; } = IdTable<Node>.Empty;

    public NameIndex<string, Node> NodesByName { get; init; } = NameIndex<string, Node>.Empty;

    public NameTable<Network> Networks { get; init; } = NameTable<Network>.Empty;

    public NameIndex<string, Network> NetworksByStack { get; init; } = NameIndex<string, Network>.Empty;

    public NameTable<Volume> Volumes { get; init; } = NameTable<Volume>.Empty;

    public NameIndex<string, Volume> VolumesByStack { get; init; } = NameIndex<string, Volume>.Empty;

    public IdTable<Deployment> Deployments { get; init; } = IdTable<Deployment>.Empty;

    public NameIndex<(DateTimeOffset, DeploymentId), Deployment> DeploymentsByStack { get; init; } =
        NameIndex<(DateTimeOffset, DeploymentId), Deployment>.Empty;

    public IdTable<JoinToken> JoinTokens { get; init; } = IdTable<JoinToken>.Empty;

    public IdTable<ImageInventory> Images { get; init; } = IdTable<ImageInventory>.Empty;

    public NumberedRevisionTable<string, StoredSecretVersion> Secrets { get; init; } =
        new(
            key => key.Name,
            ImmutableSortedDictionary.Create<
                string,
                ImmutableSortedDictionary<int, VersionedValue<StoredSecretVersion>>
            >(StringComparer.Ordinal)
        );

    public NumberedRevisionTable<RandomId, JobRun> JobRuns { get; init; } =
        new(
            key => key.Id,
            ImmutableSortedDictionary<RandomId, ImmutableSortedDictionary<int, VersionedValue<JobRun>>>.Empty
        );

    public IdTable<Credential> Credentials { get; init; } = IdTable<Credential>.Empty;

    public NameTable<EventSeal> EventSeals { get; init; } = NameTable<EventSeal>.Empty;

    /// <summary>The tables of the kinds that have a name and no index, by the type of their objects.</summary>
    public ImmutableDictionary<Type, ObjectTable> NameTables { get; init; } = [];

    /// <summary>The claims of all objects, see <see cref="ObjectTypeDescriptor.GetClaims"/>.</summary>
    public ResourceClaimIndex Claims { get; init; } = ResourceClaimIndex.Empty;

    public NameTable<T> GetNameTable<T>()
        where T : class => (NameTable<T>?)NameTables.GetValueOrDefault(typeof(T)) ?? NameTable<T>.Empty;

    public ObjectTable GetTable(StoredObjectKind kind) => ObjectTypeRegistry.GetDescriptor(kind).GetTable(this);

    public VersionedValue<object> Read(in StoredObjectKey key) => GetTable(key.Kind).Read(key);

    /// <summary>Returns the tables with one object changed, and all indexes updated.</summary>
    /// <param name="value">The new value, or null to remove the object.</param>
    public StateTables With(in StoredObjectKey key, object? value, long modifiedAt)
    {
        var old = Read(key).Value;
        if (old is null && value is null)
            return this;

        var type = ObjectTypeRegistry.GetDescriptor(key.Kind);
        var tables = type.Replace(this, type.GetTable(this).With(key, value, modifiedAt), old, value);
        return tables with { Claims = Claims.With(key, type.GetClaims(old), type.GetClaims(value)) };
    }
}
