namespace Gantry.Model.Events;

/// <summary>The audit events of a range of commits whose other events have expired. The ranges have no gaps.</summary>
/// <param name="After">The revision number before the range.</param>
/// <param name="Until">The last revision number of the range.</param>
/// <param name="Events">How many events it has.</param>
/// <param name="Oldest">The time of the first event of any type in the range.</param>
/// <param name="Newest">The time of the last one.</param>
/// <param name="Content">One <see cref="EventBatch"/> per line as JSON, compressed with Brotli.</param>
/// <param name="Mac">HMAC-SHA-256 over all other members.</param>
public sealed record AuditArchive(
    long After,
    long Until,
    int Events,
    DateTimeOffset Oldest,
    DateTimeOffset Newest,
    byte[] Content,
    byte[] Mac
)
{
    /// <summary>Whether events of the range did not match their seals when they were archived.</summary>
    public bool WasTampered { get; init; }
}
