using Gantry.Manager.Changes;
using Gantry.Model.Certificates;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Repeats the failed ACME orders of a stack at its deploy, because the user may have corrected the cause.</summary>
internal sealed class CertificateRetryDeployHook : IStackDeployHook
{
    /// <summary>Let's Encrypt allows a name five failed validations an hour, and an attempt can make two.</summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromMinutes(30);

    /// <summary>Describes the certificates of the stack whose last order has failed.</summary>
    public static IEnumerable<string> FindWarnings(Snapshot state, StackSpec stack, DateTimeOffset now)
    {
        foreach (var failed in FindFailed(state, stack))
        {
            var next = failed.RetryAt > now ? $"at {failed.RetryAt:u}" : "now";
            yield return $"The certificate {failed.Name} was not issued: {failed.Problem} The next attempt is {next}.";
        }
    }

    public void Apply(ChangeContext change, StackSpec stack, AccessLevel access)
    {
        foreach (var failed in FindFailed(change.Tx.State, stack))
        {
            var retryAt = failed.EarliestRetryAt > change.Now ? failed.EarliestRetryAt.Value : change.Now;
            if (retryAt < failed.RetryAt)
                change.Tx.Put(failed with { RetryAt = retryAt, EarliestRetryAt = retryAt + MinInterval });
        }
    }

    private static List<StoredIngressCertificate> FindFailed(Snapshot state, StackSpec stack) =>
        [
            .. stack
                .Services.SelectMany(service => service.Ingress)
                .SelectMany(GeneratedIngressCertificateNames.GetAcmeNames)
                .Distinct()
                .Select(state.FindCertificate)
                .OfType<StoredIngressCertificate>()
                .Where(certificate => certificate.Problem is not null),
        ];
}
