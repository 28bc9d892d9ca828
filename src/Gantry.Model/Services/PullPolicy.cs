using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>When a node pulls an image.</summary>
[JsonConverter(typeof(TolerantEnumConverter<PullPolicy>))]
public enum PullPolicy
{
    Unrecognized = -1,
    Missing,
    Always,
    Never,

    /// <summary>Only use an image built by the client; no registry is asked.</summary>
    Build,
}
