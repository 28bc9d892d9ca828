namespace Gantry.Store.Tables;

/// <summary>A record and the number of the revision that wrote it.</summary>
internal readonly record struct VersionedValue<T>(T Value, long ModifiedAt)
    where T : class;
