using System.Collections.ObjectModel;
using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>A network as returned by the API.</summary>
/// <param name="Subnets">CIDR by node name.</param>
/// <param name="Problems">Why a node cannot get a subnet, by node name.</param>
public sealed record NetworkItem(
    string Name,
    string? Stack,
    string Driver,
    bool External,
    bool Internal,
    IReadOnlyDictionary<string, string> Subnets,
    IReadOnlyDictionary<string, string> Problems
)
{
    /// <summary>
    /// How the existing network differs from what the file asks for, by node name: <c>internal: false → true</c>. Empty
    /// when it does not.
    /// </summary>
    public IReadOnlyDictionary<string, string> Drift { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Labels { get; init; } = ReadOnlyDictionary<string, string>.Empty;
}
