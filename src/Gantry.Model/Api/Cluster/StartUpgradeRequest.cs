namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/cluster/upgrade</c>.</summary>
/// <param name="Checksum">SHA-256 of the uploaded binary, in lowercase hexadecimal.</param>
/// <param name="NodeTimeoutSeconds">How long each node may take to become healthy with it.</param>
public sealed record StartUpgradeRequest(string Checksum, int NodeTimeoutSeconds = 60);
