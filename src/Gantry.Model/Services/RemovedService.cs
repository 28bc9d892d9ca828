namespace Gantry.Model.Services;

/// <summary>Where a removed service has left its data. The next service of that name is compared with it.</summary>
/// <param name="Image">The image that has last used the data.</param>
/// <param name="Mounts">Its writable storage. A volume with a <c>device</c> is listed as that host folder, which outlives it.</param>
/// <param name="PostgresFolder">The value of <c>PGDATA</c>; null if it had none.</param>
public sealed record RemovedService(
    string Stack,
    string Name,
    string Image,
    IReadOnlyList<Mount> Mounts,
    string? PostgresFolder = null
);
