namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>
/// Let's Encrypt allows a name five failed validations, and forgets one every 12 minutes. Beyond that it refuses orders, and
/// no longer tells what is wrong. The state is the time at which it will have forgotten all of them. Pure.
/// </summary>
/// <remarks>source: https://letsencrypt.org/docs/rate-limits/, "Authorization Failures per Identifier per Account"</remarks>
internal static class FailedValidationLimit
{
    private const int MaxFailures = 5;

    /// <summary>An attempt tries port 80, and then port 443. With room for only one failure, it would never get to the second.</summary>
    private const int FailuresPerAttempt = 2;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(12);

    /// <returns>The new state.</returns>
    public static DateTimeOffset Add(DateTimeOffset? forgottenAt, int failures, DateTimeOffset now) =>
        (forgottenAt > now ? forgottenAt.Value : now) + (failures * Interval);

    /// <param name="retryAt">When the server, which has refused an order for this limit, allows one more failure.</param>
    /// <returns>The new state.</returns>
    public static DateTimeOffset FromRefusal(DateTimeOffset retryAt) => retryAt + ((MaxFailures - 1) * Interval);

    /// <summary>Returns when a whole attempt fits into the limit.</summary>
    public static DateTimeOffset GetNextAttempt(DateTimeOffset forgottenAt) =>
        forgottenAt - ((MaxFailures - FailuresPerAttempt) * Interval);
}
