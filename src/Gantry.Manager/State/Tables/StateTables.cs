using System.Collections.Immutable;
using Gantry.Model.Certificates;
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
using Gantry.Model.Users;
using Gantry.Model.Volumes;

namespace Gantry.Manager.State.Tables;

/// <summary>All tables and their indexes at one revision.</summary>
internal sealed record StateTables
{
    public static readonly StateTables Empty = new();

    public NameTable<ClusterSettings> Settings { get; init; } = NameTable<ClusterSettings>.Empty;

    public NameTable<Stack> Stacks { get; init; } = NameTable<Stack>.Empty;

    public NumberedRevisionTable<string, StackRevision> StackRevisions { get; init; } = new(
        key => key.Name, ImmutableSortedDictionary.Create<string, ImmutableSortedDictionary<int, VersionedValue<StackRevision>>>(StringComparer.Ordinal));

    public IdTable<Service> Services { get; init; } = IdTable<Service>.Empty;

    public NameIndex<string, Service> ServicesByStack { get; init; } = NameIndex<string, Service>.Empty;

    public NumberedRevisionTable<RandomId, ServiceRevision> ServiceRevisions { get; init; } = new(
        key => key.Id, ImmutableSortedDictionary<RandomId, ImmutableSortedDictionary<int, VersionedValue<ServiceRevision>>>.Empty);

    public TaskTable Tasks { get; init; } = TaskTable.Empty;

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

    public NumberedRevisionTable<string, StoredSecretVersion> Secrets { get; init; } = new(
        key => key.Name, ImmutableSortedDictionary.Create<string, ImmutableSortedDictionary<int, VersionedValue<StoredSecretVersion>>>(StringComparer.Ordinal));

    public NumberedRevisionTable<RandomId, JobRun> JobRuns { get; init; } = new(
        key => key.Id, ImmutableSortedDictionary<RandomId, ImmutableSortedDictionary<int, VersionedValue<JobRun>>>.Empty);

    public IdTable<Credential> Credentials { get; init; } = IdTable<Credential>.Empty;

    public NameTable<EventSeal> EventSeals { get; init; } = NameTable<EventSeal>.Empty;

    /// <summary>The tables of the kinds that have a name and no index, by the type of their objects.</summary>
    public ImmutableDictionary<Type, ObjectTable> NameTables { get; init; } = [];

    /// <summary>The claims of all objects, see <see cref="ObjectTypeDescriptor.ClaimsOf"/>.</summary>
    public ResourceClaimIndex Claims { get; init; } = ResourceClaimIndex.Empty;

    public NameTable<T> GetNameTable<T>()
        where T : class => (NameTable<T>?)NameTables.GetValueOrDefault(typeof(T)) ?? NameTable<T>.Empty;

    public ObjectTable Of(StoredObjectKind kind) => ObjectTypeRegistry.Of(kind).TableIn(this);
}

/// <summary>Mutable working copy of the tables for one transaction, with all indexes kept up to date.</summary>
internal sealed class StateTablesBuilder(StateTables tables)
{
    private InPlaceEditToken _edit = new();
    private StateTables _tables = tables;

    /// <summary>For immediate look-ups only: the next change may modify it in place.</summary>
    public StateTables Current => _tables;

    public VersionedValue<object> Read(in StoredObjectKey key) => _tables.Of(key.Kind).Read(key);

    /// <summary>Returns the current tables as immutable; later changes are written to copies.</summary>
    public StateTables Freeze()
    {
        _edit = new InPlaceEditToken();
        _tables.TaskIndex.Freeze();
        return _tables;
    }

    /// <param name="old">The current value.</param>
    /// <param name="value">Null removes.</param>
    public void Set(in StoredObjectKey key, object? old, object? value, long modifiedAt)
    {
        if (old is null && value is null)
            return;
        var entity = ObjectTypeRegistry.Of(key.Kind);
        _tables = entity.Replace(_tables, entity.TableIn(_tables).With(key, value, modifiedAt, _edit), old, value, _edit);
        var claims = _tables.Claims.With(key, entity.ClaimsOf(old), entity.ClaimsOf(value));
        if (!ReferenceEquals(claims, _tables.Claims))
            _tables = _tables with { Claims = claims };
    }
}

/// <summary>Numbered revisions, grouped by the object that they belong to and ordered by number.</summary>
/// <param name="ownerOf">Returns the part of a key that identifies the owner.</param>
internal sealed class NumberedRevisionTable<TOwner, T>(
    Func<StoredObjectKey, TOwner> ownerOf,
    ImmutableSortedDictionary<TOwner, ImmutableSortedDictionary<int, VersionedValue<T>>> owners) : ObjectTable
    where TOwner : notnull
    where T : class
{
    public override IEnumerable<VersionedValue<object>> Rows =>
        owners.SelectMany(o => o.Value.Select(r => new VersionedValue<object>(r.Value.Value, r.Value.ModifiedAt)));

    public T? Find(TOwner owner, int number) => Row(owner, number).Value;

    public IEnumerable<T> Of(TOwner owner) => owners.TryGetValue(owner, out var rows) ? rows.Select(r => r.Value.Value) : [];

    public override VersionedValue<object> Read(in StoredObjectKey key)
    {
        var row = Row(ownerOf(key), key.Number);
        return new VersionedValue<object>(row.Value, row.ModifiedAt);
    }

    public override ObjectTable With(in StoredObjectKey key, object? value, long modifiedAt, InPlaceEditToken edit)
    {
        var owner = ownerOf(key);
        var rows = owners.GetValueOrDefault(owner) ?? ImmutableSortedDictionary<int, VersionedValue<T>>.Empty;
        rows = value is null ? rows.Remove(key.Number) : rows.SetItem(key.Number, new VersionedValue<T>((T)value, modifiedAt));
        return new NumberedRevisionTable<TOwner, T>(ownerOf, rows.IsEmpty ? owners.Remove(owner) : owners.SetItem(owner, rows));
    }

    private VersionedValue<T> Row(TOwner owner, int number) =>
        owners.TryGetValue(owner, out var rows) ? rows.GetValueOrDefault(number) : default;
}
