namespace Gantry.Manager.State.Tables;

/// <summary>Mutable working copy of the tables for one transaction, with all indexes kept up to date.</summary>
internal sealed class StateTablesBuilder(StateTables tables)
{
    private InPlaceEditToken _edit = new();
    private StateTables _tables = tables;

    /// <summary>For immediate look-ups only: the next change may modify it in place.</summary>
    public StateTables Current => _tables;

    public VersionedValue<object> Read(in StoredObjectKey key) => _tables.GetTable(key.Kind).Read(key);

    /// <summary>Returns the current tables as immutable; later changes are written to copies.</summary>
    public StateTables Freeze()
    {
        _edit = new InPlaceEditToken();
        _tables.TaskIndex.Freeze();
        return _tables;
    }

    /// <param name="old">The current value.</param>
    /// <param name="value">The new value, or null to remove the entry.</param>
    public void Set(in StoredObjectKey key, object? old, object? value, long modifiedAt)
    {
        if (old is null && value is null)
            return;
        var entity = ObjectTypeRegistry.GetDescriptor(key.Kind);
        _tables = entity.Replace(
            _tables,
            entity.GetTable(_tables).With(key, value, modifiedAt, _edit),
            old,
            value,
            _edit
        );
        var claims = _tables.Claims.With(key, entity.GetClaims(old), entity.GetClaims(value));
        if (!ReferenceEquals(claims, _tables.Claims))
            _tables = _tables with { Claims = claims };
    }
}
