using System.Net;
using Gantry.Compose.Values;
using Gantry.Model.Networks;

namespace Gantry.Compose.Mapping;

/// <summary>One item of <c>ipam.config</c>.</summary>
internal sealed class IpamPoolDeclaration
{
    public IPNetwork? Subnet { get; set; }

    public IpamSpec Rules { get; set; } = new();

    /// <summary>Addresses that must lie in the subnet.</summary>
    public List<(YamlValue Written, IPAddress Address)> Inside { get; } = [];
}
