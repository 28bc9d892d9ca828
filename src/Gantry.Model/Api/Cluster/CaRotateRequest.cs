namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/ca/rotate</c>.</summary>
/// <param name="Finish">
/// True: ends the current rotation, even if some nodes have not switched yet. False: starts one.
/// </param>
public sealed record CaRotateRequest(bool Finish = false);
