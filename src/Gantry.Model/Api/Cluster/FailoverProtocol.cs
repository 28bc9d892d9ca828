namespace Gantry.Model.Api;

/// <summary>The response headers and problem codes of a cluster with several managers.</summary>
public static class FailoverProtocol
{
    /// <summary>The request header that makes a change safe to repeat. Its value is unique for each change.</summary>
    public const string IdempotencyKeyHeader = "Idempotency-Key";

    /// <summary>Status 409: an earlier request with this key made the change, and its response is not available.</summary>
    public const string AlreadyApplied = "already_applied";

    /// <summary>The addresses of all managers, <c>https://host:port</c>, separated by commas.</summary>
    public const string ManagersHeader = "Gantry-Managers";

    /// <summary>
    /// Marks the response of a manager that has no leader. The value is the time since it last had one, in seconds.
    /// </summary>
    public const string StaleHeader = "Gantry-Stale";

    /// <summary>
    /// Status 503: the leader changed during the request, and a change may or may not have been saved. Repeat the
    /// request with the same <c>Idempotency-Key</c>.
    /// </summary>
    public const string LeaderChanged = "leader_changed";

    /// <summary>Status 503: this manager has waited for a leader in vain. Another manager may have one.</summary>
    public const string NoLeader = "no_leader";
}
