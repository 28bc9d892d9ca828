namespace Gantry.ClusterTests.Testing;

/// <summary>
/// The trait that <c>./dev test-system AREA</c> selects. A class can have several. CONTRIBUTING.md says which area
/// covers which code.
/// </summary>
internal static class Area
{
    public const string Name = nameof(Area);

    public const string Network = "network";
    public const string Ingress = "ingress";
    public const string Managers = "managers";
    public const string Data = "data";
    public const string Tasks = "tasks";
    public const string Compose = "compose";
    public const string Clients = "clients";
    public const string Setup = "setup";

    /// <summary>The short list that CI runs on the native binary.</summary>
    public const string Smoke = "smoke";

    /// <summary>Also runs on Docker Engine 20.10, the oldest that Gantry supports.</summary>
    public const string OldEngine = "old-engine";
}
