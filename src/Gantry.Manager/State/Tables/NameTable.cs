using System.Collections.Immutable;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;

namespace Gantry.Manager.State.Tables;

/// <summary>Objects that are identified by name, in ordinal order.</summary>
internal sealed class NameTable<T>(ImmutableSortedDictionary<string, VersionedValue<T>> rows) : ObjectTable
    where T : class
{
    public static readonly NameTable<T> Empty = new(
        ImmutableSortedDictionary.Create<string, VersionedValue<T>>(StringComparer.Ordinal)
    );

    public override IEnumerable<VersionedValue<object>> Rows =>
        rows.Select(r => new VersionedValue<object>(r.Value.Value, r.Value.ModifiedAt));

    public IEnumerable<T> Values => rows.Select(r => r.Value.Value);

    public T? Find(string name) => rows.TryGetValue(name, out var row) ? row.Value : null;

    public override VersionedValue<object> Read(in StoredObjectKey key) =>
        rows.TryGetValue(key.Name, out var row) ? new VersionedValue<object>(row.Value, row.ModifiedAt) : default;

    public override ObjectTable With(in StoredObjectKey key, object? value, long modifiedAt) =>
        new NameTable<T>(
            value is null ? rows.Remove(key.Name) : rows.SetItem(key.Name, new VersionedValue<T>((T)value, modifiedAt))
        );
}

/// <summary>
/// Sorts services for lists: by stack, then by name, both bytewise. The id distinguishes a service from an earlier one
/// of the same name.
/// </summary>
internal readonly record struct ServiceSortKey(string Stack, string Service, ServiceId Id) : IComparable<ServiceSortKey>
{
    public static ServiceSortKey FromTask(ServiceTask task) => new(task.Stack, task.Service, task.ServiceId);

    public int CompareTo(ServiceSortKey other)
    {
        var order = string.CompareOrdinal(Stack, other.Stack);
        if (order == 0)
            order = string.CompareOrdinal(Service, other.Service);
        return order != 0 ? order : Id.Value.CompareTo(other.Id.Value);
    }
}
