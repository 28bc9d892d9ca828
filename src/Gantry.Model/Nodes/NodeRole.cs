using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Nodes;

/// <summary>The role that a join token gives to a machine.</summary>
[JsonConverter(typeof(TolerantEnumConverter<NodeRole>))]
public enum NodeRole
{
    Unrecognized = -1,
    Worker,
    Manager,
}
