namespace Gantry.Model.Wire;

/// <summary>
/// Versions of the protocol between workers and managers. Each release also supports the previous release's version.
/// </summary>
public static class WorkerProtocolVersion
{
    public const int Oldest = 1;

    /// <summary>Workers receive only the added and removed subnets of a network.</summary>
    public const int PartialParts = 2;

    public const int Newest = PartialParts;
}
