using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>A container's DNS settings.</summary>
public sealed record ContainerDnsSettings
{
    /// <summary>DNS servers for names that the cluster's own DNS does not know, instead of the node's.</summary>
    public IReadOnlyList<string> Servers
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Search domains for short names; a single <c>.</c> means none.</summary>
    public IReadOnlyList<string> Search
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Options in the format of resolv.conf(5): <c>ndots:2</c>.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyList<string> Options
    {
        get;
        init => field = value ?? [];
    } = [];
}
