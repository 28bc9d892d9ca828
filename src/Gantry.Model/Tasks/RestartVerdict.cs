using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Tasks;

/// <summary>The manager's answer to a worker that asks to restart a container in place (decision 0066).</summary>
/// <param name="RequestedAt">The <see cref="ObservedTaskStatus.RestartRequestedAt"/> that it answers.</param>
public sealed record RestartVerdict(DateTimeOffset RequestedAt, RestartAction Action);

/// <summary>What happens to a container that has exited or is unhealthy.</summary>
[JsonConverter(typeof(TolerantEnumConverter<RestartAction>))]
public enum RestartAction
{
    Unrecognized = -1,
    Wait,
    Restart,

    /// <summary>The task ends, and the restart policy decides whether a new one takes its slot.</summary>
    Replace,
}
