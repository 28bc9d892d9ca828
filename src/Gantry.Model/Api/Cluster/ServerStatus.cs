namespace Gantry.Model.Api;

/// <summary>Response of <c>GET /v1/system</c>.</summary>
public sealed record ServerStatus(
    string Version,
    string ClusterId,
    string NodeName,
    string Revision,
    DateTimeOffset StartedAt,
    string EngineVersion,
    string StoreBackend,
    IReadOnlyList<ServerSelfCheckResult> Checks
);

/// <summary>The result of one of the server's health checks.</summary>
/// <param name="Problem">What is wrong and what to do; null when the check passes.</param>
public sealed record ServerSelfCheckResult(string Name, string? Problem, string? Detail = null);
