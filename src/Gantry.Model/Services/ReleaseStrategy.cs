using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>How a new version of a service replaces the old one.</summary>
[JsonConverter(typeof(TolerantEnumConverter<ReleaseStrategy>))]
public enum ReleaseStrategy
{
    Unrecognized = -1,

    /// <summary>A few tasks at a time are replaced.</summary>
    Rolling,

    /// <summary>
    /// All new tasks start beside the old ones and receive traffic at once when the last of them is in service.
    /// </summary>
    BlueGreen,

    /// <summary>
    /// A share of the tasks is replaced, then the update waits for a time or for <c>gantry deployment promote</c>.
    /// </summary>
    Canary,
}
