using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Volumes;

/// <summary>The state of one node's copy of a volume.</summary>
[JsonConverter(typeof(TolerantEnumConverter<VolumeCopyState>))]
public enum VolumeCopyState
{
    Unrecognized = -1,

    /// <summary>The node knows of no newer data.</summary>
    Current,

    /// <summary>The current data is on another node.</summary>
    Stale,

    /// <summary>A restore has begun to replace its content, and has not finished.</summary>
    Incomplete,

    /// <summary>Only in reports: the node is the home of this generation, but has no such volume.</summary>
    Missing,

    /// <summary>Only in reports: the node is the home of this generation, but its volume is another copy.</summary>
    Replaced,

    /// <summary>Only in reports: the volume is not local, for example an NFS share, so it has no home.</summary>
    Shared,
}
