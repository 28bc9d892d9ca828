namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/cluster/restore/confirm</c>.</summary>
/// <param name="Force">Confirms although some nodes have not reported.</param>
public sealed record ConfirmRestoreRequest(bool Force = false);
