using System.Text.Json.Serialization;

namespace Gantry.Model.Tasks;

/// <summary>The restarts of a task's container that its worker has made in place.</summary>
/// <param name="LastExit">How the container ended before the last restart, for display.</param>
/// <param name="IsExhausted">The task has ended because the restart policy allows no further attempt.</param>
public sealed record LocalRestartStatus(int Count, string LastExit, bool IsExhausted = false)
{
    /// <summary>The restarts since a container of the slot was last in service for a minute, including those by new tasks.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int InARow { get; init; }

    /// <summary>The exit code before the last restart; null if the container was stopped.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int? ExitCode { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool OomKilled { get; init; }
}
