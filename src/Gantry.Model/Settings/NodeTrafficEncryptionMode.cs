using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Settings;

/// <summary>How packets between containers on different nodes travel.</summary>
[JsonConverter(typeof(TolerantEnumConverter<NodeTrafficEncryptionMode>))]
public enum NodeTrafficEncryptionMode
{
    Unrecognized = -1,

    /// <summary>Encrypted, over any network between the nodes.</summary>
    WireGuard,

    /// <summary>Unencrypted. All nodes must be on one trusted network, without a router in between.</summary>
    Off,
}
