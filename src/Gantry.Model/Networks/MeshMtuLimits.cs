namespace Gantry.Model.Networks;

/// <summary>The range of the largest packet inside the WireGuard mesh, in bytes.</summary>
public static class MeshMtuLimits
{
    public const int Min = 1024;

    /// <summary>Ethernet's 1500 bytes, less what WireGuard adds over IPv6.</summary>
    public const int Max = 1420;
}
