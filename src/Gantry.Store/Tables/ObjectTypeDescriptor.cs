using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.Model.Stacks;
using Gantry.Wire;

namespace Gantry.Store.Tables;

/// <summary>What the store needs to know about one kind of object.</summary>
/// <param name="name">The name used in messages, for example <c>join token</c>.</param>
internal abstract class ObjectTypeDescriptor(StoredObjectKind kind, string name)
{
    public StoredObjectKind Kind => kind;

    public string Name => name;

    public abstract Type Type { get; }

    /// <summary>Must be able to serialize <see cref="Type"/>.</summary>
    public JsonSerializerOptions JsonOptions { get; init; } = JsonWithoutDefaults.Options;

    public abstract StoredObjectKey GetKey(object value);

    public abstract ObjectTable GetTable(StateTables tables);

    /// <summary>Returns the tables with this table replaced and all its indexes updated.</summary>
    public abstract StateTables Replace(StateTables tables, ObjectTable table, object? old, object? value);

    /// <summary>What this object claims exclusively in its current state.</summary>
    public abstract IReadOnlyList<ExclusiveResourceClaim> GetClaims(object? value);

    public abstract ObjectChange CreateChange(object? old, object? value);

    /// <summary>Serializes an object for backends.</summary>
    public abstract byte[] Write(object value);

    /// <exception cref="JsonException">The bytes are not an object of this kind.</exception>
    public abstract object Read(ReadOnlySpan<byte> utf8);
}

/// <summary>Describes how the store keys, indexes and serializes one type of object.</summary>
/// <param name="key">Returns the key of an object.</param>
/// <param name="table">Returns the table of these objects.</param>
/// <param name="replace">Replaces the table with a changed one, and updates its indexes.</param>
internal sealed class ObjectTypeDescriptor<T>(
    StoredObjectKind kind,
    string name,
    Func<T, StoredObjectKey> key,
    Func<StateTables, ObjectTable> table,
    Func<StateTables, RowChange<T>, StateTables> replace
) : ObjectTypeDescriptor(kind, name)
    where T : class
{
    /// <summary>Returns the unique claims of an object. Null if only its key is unique.</summary>
    public Func<T, IReadOnlyList<ExclusiveResourceClaim>>? Unique { get; init; }

    private JsonTypeInfo<T> JsonType => field ??= (JsonTypeInfo<T>)JsonOptions.GetTypeInfo(typeof(T));

    public override Type Type => typeof(T);

    public override StoredObjectKey GetKey(object value) => key((T)value);

    public override ObjectTable GetTable(StateTables tables) => table(tables);

    public override StateTables Replace(StateTables tables, ObjectTable table, object? old, object? value) =>
        replace(tables, new RowChange<T>(table, (T?)old, (T?)value));

    public override IReadOnlyList<ExclusiveResourceClaim> GetClaims(object? value) =>
        value is null || Unique is null ? [] : Unique((T)value);

    public override ObjectChange CreateChange(object? old, object? value) =>
        new ObjectChange.Of<T>(GetKey(value ?? old!), (T?)old, (T?)value);

    public override byte[] Write(object value) => JsonSerializer.SerializeToUtf8Bytes((T)value, JsonType);

    public override object Read(ReadOnlySpan<byte> utf8) =>
        JsonSerializer.Deserialize(utf8, JsonType) ?? throw new JsonException($"Expected a {Name}, found null.");
}

/// <summary>A change to one row of a table.</summary>
/// <param name="Table">The table, including the change.</param>
/// <param name="Old">The previous value, or null if there was none.</param>
/// <param name="New">The new value, or null if the object was removed.</param>
internal readonly record struct RowChange<T>(ObjectTable Table, T? Old, T? New)
    where T : class
{
    public TTable GetTable<TTable>()
        where TTable : ObjectTable => (TTable)Table;
}
