using Gantry.Model.Certificates;
using Gantry.Model.Threading;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>An attempt to get a certificate that has failed, and when the next may follow. Pure.</summary>
/// <param name="Validations">Why each challenge has failed that the server has tried.</param>
internal sealed record FailedOrder(Exception Cause, IReadOnlyList<string> Validations)
{
    private static readonly Backoff RetryBackoff = new(TimeSpan.FromMinutes(1), TimeSpan.FromHours(6));

    /// <returns>The reason for a failure, ending with a period.</returns>
    public static string Describe(Exception failure)
    {
        var reason = failure switch
        {
            OperationCanceledException => "The ACME server did not respond in time",

            // The outer exception only reports that TLS failed.
            HttpRequestException
            {
                HttpRequestError: HttpRequestError.SecureConnectionError,
                InnerException: { } inner
            } => inner.Message,
            _ => failure.Message,
        };
        return reason.EndsWith('.') ? reason : $"{reason}.";
    }

    public StoredIngressCertificate ApplyTo(StoredIngressCertificate existing, Uri directory, DateTimeOffset now)
    {
        var refusal = Cause as AcmeException;
        var requestedAt = now + (refusal?.RetryAfter ?? TimeSpan.Zero);
        var isAtLimit = refusal is { IsAtValidationLimit: true };
        var forgottenAt = isAtLimit
            ? FailedValidationLimit.FromRefusal(requestedAt)
            : FailedValidationLimit.Add(existing.ValidationsForgottenAt, Validations.Count, now);
        var allowedAt = GetLater(requestedAt, FailedValidationLimit.GetNextAttempt(forgottenAt));

        // The refusal for that limit does not say why the validations have failed, and only that can be corrected.
        var validationProblem = Validations.Count > 0 ? string.Join(' ', Validations) : existing.ValidationProblem;
        return existing with
        {
            FailedDirectory = directory.AbsoluteUri,
            EarliestRetryAt = GetLater(existing.EarliestRetryAt ?? allowedAt, allowedAt),
            Problem = isAtLimit ? $"{validationProblem} {Describe(Cause)}".TrimStart() : Describe(Cause),
            ValidationProblem = validationProblem,
            ValidationsForgottenAt = forgottenAt,
            Failures = existing.Failures + 1,
            RetryAt = GetLater(now + RetryBackoff.GetDelay(existing.Failures), allowedAt),
            Challenges = [],
        };
    }

    private static DateTimeOffset GetLater(DateTimeOffset one, DateTimeOffset other) => one > other ? one : other;
}
