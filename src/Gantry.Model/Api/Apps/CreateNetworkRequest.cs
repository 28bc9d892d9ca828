namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/networks</c>.</summary>
/// <param name="Driver"><c>overlay</c> or <c>bridge</c>. Both mean one network over all nodes.</param>
/// <param name="Subnet">An IPv4 range in CIDR notation; by default Gantry chooses one for each node.</param>
/// <param name="Internal">Containers get no access to outside networks.</param>
/// <param name="Attachable">Containers that Gantry does not manage may join.</param>
public sealed record CreateNetworkRequest(
    string Name,
    string Driver = "overlay",
    string? Subnet = null,
    bool Internal = false,
    bool Attachable = false,
    IReadOnlyDictionary<string, string>? Labels = null
);
