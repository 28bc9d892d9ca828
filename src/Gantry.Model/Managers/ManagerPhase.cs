using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Managers;

/// <summary>The progress of a promotion or demotion.</summary>
[JsonConverter(typeof(TolerantEnumConverter<ManagerPhase>))]
public enum ManagerPhase
{
    Unrecognized = -1,

    /// <summary>It is copying the state, and has no vote yet.</summary>
    Joining,

    /// <summary>It votes, and can lead.</summary>
    Active,

    /// <summary>It was demoted, and may still vote.</summary>
    Leaving,

    /// <summary>The promotion was given up. The node is a worker.</summary>
    Failed,
}
