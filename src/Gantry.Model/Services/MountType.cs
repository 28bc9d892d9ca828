using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>The kind of storage that a mount provides.</summary>
[JsonConverter(typeof(TolerantEnumConverter<MountType>))]
public enum MountType
{
    Unrecognized = -1,
    Volume,
    Bind,
    Tmpfs,

    /// <summary>The files of an image, always read-only.</summary>
    Image,

    /// <summary>A file or folder of the Compose project, which was sent with the deploy. Always read-only.</summary>
    Project,
}
