namespace Gantry.Testing.EngineKeys;

/// <summary>Every key that affects a container, with the value expected on a real engine.</summary>
internal static class EngineRows
{
    public static readonly IReadOnlyList<EngineRow> All =
    [
        .. ProcessRows.All,
        .. ResourceRows.All,
        .. MountRows.All,
        .. NetworkRows.All,
    ];
}
