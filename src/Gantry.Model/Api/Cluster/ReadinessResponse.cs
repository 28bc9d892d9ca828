namespace Gantry.Model.Api;

/// <summary>Response of <c>GET /ready</c> on the telemetry port.</summary>
public sealed record ReadinessResponse(bool Ready, IReadOnlyList<ServerSelfCheckResult> Checks);
