using Gantry.Model.Volumes;

namespace Gantry.Wire;

/// <summary>Standby copies that have this sync, except for some blocks.</summary>
/// <param name="Blocks">One list for each volume, in the order of the command.</param>
public sealed record StandbyDamage(DateTimeOffset SyncedAt, IReadOnlyList<IReadOnlyList<DamagedBlock>> Blocks);
