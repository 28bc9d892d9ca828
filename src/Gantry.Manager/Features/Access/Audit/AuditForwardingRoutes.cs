using System.Security.Cryptography;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Audit;

/// <summary>The API routes for the syslog server that gets the audit log.</summary>
internal sealed class AuditForwardingRoutes(StateStore store, TimeProvider time) : IApiRoutes
{
    private const int MaxCaLength = 64 << 10;

    public void Map(ApiRouteTable routes)
    {
        routes.MapItem(
            AccessLevel.Admin,
            AuditApi.GetForwarding,
            "Returns the syslog server that gets the audit log.",
            (_, state) => (ToItem(FindActive(state)), null)
        );
        routes.MapMutation(
            AuditApi.SetForwarding,
            new RouteMetadata(
                AccessLevel.Admin,
                "Forwards new events of the audit log to a syslog server, or ends that."
            ),
            ChangeAsync
        );
    }

    private static AuditForwarding? FindActive(Snapshot state) =>
        state.FindByName<AuditForwarding>(AuditForwarding.Name) is { IsEnding: false } forwarding ? forwarding : null;

    private static AuditForwardingItem ToItem(AuditForwarding? forwarding) =>
        new(forwarding?.Address, forwarding?.Problem);

    private static string? ParseAddress(AuditForwardingRequest request)
    {
        var address = request.Address is { } text
            ? SyslogClient.NormalizeAddress(text)
                ?? throw ApiProblemFactory.CreateRefused(
                    "The address of a syslog server must be udp://, tcp:// or tls://HOST[:PORT], without a path or a login."
                )
            : null;
        if (request.CaCertificate is not { } pem)
            return address;
        return address?.StartsWith("tls:", StringComparison.Ordinal) != true
                ? throw ApiProblemFactory.CreateRefused("A CA is only used with an address that starts with tls://.")
            : IsCertificate(pem) ? address
            : throw ApiProblemFactory.CreateRefused(
                "The CA must be a certificate in PEM format, without a private key."
            );
    }

    private static bool IsCertificate(string pem)
    {
        try
        {
            return pem.Length <= MaxCaLength
                && !pem.Contains("PRIVATE KEY", StringComparison.Ordinal)
                && SyslogClient.ParseCertificates(pem).Count > 0;
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    private async Task<AuditForwardingItem> ChangeAsync(MutatingApiRequest<AuditForwardingRequest> request)
    {
        request.RejectPrecondition("The forwarding of the audit log");
        var body = request.ReadBody();
        var address = ParseAddress(body);
        await store.UpdateAsync(
            tx => Apply(tx, address, body.CaCertificate, request.Actor),
            request.IsDryRun,
            request.Aborted
        );
        return new AuditForwardingItem(address);
    }

    private bool Apply(Transaction tx, string? address, string? ca, Actor actor)
    {
        var current = FindActive(tx.State);
        if (current?.Address == address && current?.CaCertificate == ca)
            return false;

        // A new address gets what the old one has not accepted.
        if (address is not null)
            tx.Put(
                new AuditForwarding(address, current?.SentUntil ?? store.Current.Revision.Number) { CaCertificate = ca }
            );
        else
            tx.Put(current! with { IsEnding = true });
        var message = address is null
            ? $"{actor} ended the forwarding of the audit log."
            : $"{actor} forwarded the audit log to {address}.";
        tx.AddEvent(actor.CreateEvent(time.GetUtcNow(), AuditEventType.ForwardingChanged, message));
        return true;
    }
}
