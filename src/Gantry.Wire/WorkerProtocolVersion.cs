namespace Gantry.Wire;

/// <summary>
/// Versions of the protocol between workers and managers. Each release also supports the previous release's version.
/// </summary>
public static class WorkerProtocolVersion
{
    public const int Oldest = 3;

    public const int Newest = 3;
}
