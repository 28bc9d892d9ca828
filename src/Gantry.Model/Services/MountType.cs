using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

[JsonConverter(typeof(TolerantEnumConverter<MountType>))]
public enum MountType
{
    Unrecognized = -1,
    Volume,
    Bind,
    Tmpfs,

    /// <summary>The files of an image, always read-only.</summary>
    Image,
}
