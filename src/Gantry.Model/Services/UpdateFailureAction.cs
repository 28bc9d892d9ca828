using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>What happens when more tasks of an update fail than allowed.</summary>
[JsonConverter(typeof(TolerantEnumConverter<UpdateFailureAction>))]
public enum UpdateFailureAction
{
    Unrecognized = -1,

    /// <summary>The update stops where it is.</summary>
    Pause,

    /// <summary>The update continues.</summary>
    Continue,

    /// <summary>The previous revision is restored.</summary>
    Rollback,
}
