namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/volumes</c>.</summary>
/// <param name="Options">For the driver, such as <c>type</c>, <c>o</c> and <c>device</c> for NFS.</param>
public sealed record CreateVolumeRequest(
    string Name,
    string Driver = "local",
    IReadOnlyDictionary<string, string>? Options = null,
    IReadOnlyDictionary<string, string>? Labels = null
);
