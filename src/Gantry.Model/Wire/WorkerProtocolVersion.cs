namespace Gantry.Model.Wire;

/// <summary>Versions of the protocol between workers and managers. Each release speaks that of the one before, too.</summary>
public static class WorkerProtocolVersion
{
    public const int Oldest = 1;

    /// <summary>Of the subnets of a network, workers are told those that came or went.</summary>
    public const int PartialParts = 2;

    public const int Newest = PartialParts;
}
