using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Stacks;

/// <summary>Where the compose file of a stack comes from. See decision 0045.</summary>
[JsonConverter(typeof(TolerantEnumConverter<StackOrigin>))]
public enum StackOrigin
{
    Unrecognized = -1,

    /// <summary>A user wrote it.</summary>
    Compose,

    /// <summary><c>gantry service create</c> generated it. The stack is removed with its service.</summary>
    Service,

    /// <summary>The task API generated it. The stack is stopped and removed with its task.</summary>
    Task,
}
