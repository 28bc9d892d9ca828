using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Volumes;

/// <summary>The kinds of places that hold the data of a service.</summary>
[JsonConverter(typeof(TolerantEnumConverter<DataCopyKind>))]
public enum DataCopyKind
{
    Unrecognized = -1,

    /// <summary>The volume on its home, or on a node that may become its home.</summary>
    Current,

    /// <summary>The volume on a node that is no longer its home.</summary>
    Stale,

    /// <summary>Data that a restore or a move has replaced. It is a volume of another name on its node.</summary>
    Kept,

    Standby,

    /// <summary>A backup of the volume's files.</summary>
    Backup,

    /// <summary>The dump of a service that writes to the volume. It may lack some of the volume's data.</summary>
    Dump,

    HostFolder,
}
