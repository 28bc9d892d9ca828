using System.Text.Json;
using Gantry.Model.Migrations;
using Gantry.Store.Tables;

namespace Gantry.Store;

/// <summary>Everything but the events. For a new store: <see cref="ClusterRevision.First"/> and no objects.</summary>
internal sealed record StoredState(ClusterRevision Revision, IReadOnlyList<StoredObject> Objects)
{
    public static StoredState FromSnapshot(Snapshot state) => ConvertedObjects.None.ToStoredState(state);

    /// <inheritdoc cref="ToSnapshot(out ConvertedObjects)"/>
    public Snapshot ToSnapshot() => ToSnapshot(out _);

    /// <summary>Reads the objects, and converts those of an older data version in memory.</summary>
    /// <exception cref="StoreOpenException">An object is damaged, or a newer build has written the store.</exception>
    public Snapshot ToSnapshot(out ConvertedObjects converted)
    {
        var version = ReadDataVersion();
        if (DataFormat.Current.FindVersionProblem("The store", version) is { } problem)
            throw new StoreOpenException(problem);

        var tables = StateTables.Empty;
        var originals = new Dictionary<StoredObjectKey, StoredObject>();
        foreach (var row in Objects)
        {
            var entity = Read(row, version, out var isConverted);
            var key = StoredObjectKey.FromObject(entity);
            tables = tables.With(key, entity, row.ModifiedAt);
            if (isConverted)
                originals[key] = row;
        }

        converted = new ConvertedObjects(originals);
        return new Snapshot(Revision, tables);
    }

    private static object Read(StoredObject row, int version, out bool isConverted)
    {
        try
        {
            var converted = DataFormat.Current.ConvertObject((int)row.Kind, row.Bytes, version);
            isConverted = converted is not null;
            return ObjectTypeRegistry.GetDescriptor(row.Kind).Read(converted ?? row.Bytes);
        }
        catch (JsonException ex)
        {
            throw new StoreOpenException(
                $"Cannot read an object of kind {row.Kind} from the database (revision {row.ModifiedAt}): {ex.Message} Restore the database from a backup.",
                ex
            );
        }
    }

    private int ReadDataVersion()
    {
        var kind = ObjectTypeRegistry.GetDescriptor<StoredDataVersion>().Kind;
        if (Objects.FirstOrDefault(row => row.Kind == kind) is not { } stored)
            return 0;
        return ((StoredDataVersion)Read(stored, DataFormat.Current.Version, out _)).Version;
    }
}

/// <summary>One object as stored by a backend.</summary>
internal sealed record StoredObject(StoredObjectKind Kind, long ModifiedAt, byte[] Bytes);
