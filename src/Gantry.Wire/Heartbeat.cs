using System.Text.Json.Serialization;

namespace Gantry.Wire;

/// <summary>A heartbeat: at most 64 bytes as JSON, never stored.</summary>
/// <param name="Term">The last leader's term that the worker received.</param>
/// <param name="Version">
/// The version of the assignments whose names and routes the node has applied. Changes are reported immediately.
/// </param>
public sealed record Heartbeat(long Term, long Version)
{
    /// <summary>The last heartbeat of a worker that is shutting down. Its containers keep running.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsStopping { get; init; }
}
