using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Certificates;
using Gantry.Model.Events;
using Gantry.Model.Ingress;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>Stores or replaces a user-supplied certificate and encrypts its key. Nodes serve it immediately.</summary>
internal sealed partial class StoreCertificateOperation(StateStore store, DataKeyCipher cipher, TimeProvider time)
{
    public ValueTask<StoredIngressCertificate> RunAsync(
        string name,
        PutCertificateRequest request,
        ExistencePrecondition precondition,
        RequestContext call,
        CancellationToken ct
    ) =>
        store.UpdateAsync(
            tx =>
            {
                precondition.Require("certificate", name, tx.State.FindCertificate(name));
                return Apply(tx, name, request, call.Actor);
            },
            call.IsDryRun,
            ct
        );

    private StoredIngressCertificate Apply(Transaction tx, string name, PutCertificateRequest request, Actor actor)
    {
        var now = time.GetUtcNow();
        if (
            !NameRegex().IsMatch(name)
            || name
                is IngressTlsKeywords.Auto
                    or IngressTlsKeywords.Internal
                    or IngressTlsKeywords.Off
                    or GeneratedIngressCertificateNames.Authority
        )
            throw ApiProblemFactory.CreateRefused(
                $"'{name}' is not a valid certificate name: use letters, digits and . _ - only. The names {IngressTlsKeywords.Auto}, {IngressTlsKeywords.Internal}, {IngressTlsKeywords.Off} and {GeneratedIngressCertificateNames.Authority} are reserved."
            );
        if (LabelValidator.Validate("A certificate", request.Labels) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);
        var before = tx.State.FindCertificate(name)
            ?? new StoredIngressCertificate(name, IngressCertificateSource.File, now);
        StoredIngressCertificate next;
        try
        {
            next = IngressCertificateFactory.Read(before, request.Chain, request.Key, cipher) with
            {
                Labels = request.Labels ?? before.Labels,
                UpdatedAt = now,
            };
        }
        catch (Exception ex)
            when (ex is CryptographicException and not AuthenticationTagMismatchException or ArgumentException)
        {
            throw ApiProblemFactory.CreateRefused(
                $"Cannot read the certificate or its key: {ex.Message} Both must be in PEM format, and the key must not be encrypted."
            );
        }

        if (next.ValidUntil <= now)
            throw ApiProblemFactory.CreateRefused($"The certificate expired at {next.ValidUntil:u}.");
        if (FindLostHost(tx.State, before, next) is { } lost)
            throw ApiProblemFactory.CreateRefused(lost);
        tx.Put(next);
        tx.AddEvent(
            actor.CreateEvent(
                now,
                EventType.CertificateStored,
                $"{actor} stored the certificate {name}, which is valid until {next.ValidUntil:u}."
            )
        );
        return next;
    }

    private static string? FindLostHost(
        Snapshot state,
        StoredIngressCertificate before,
        StoredIngressCertificate next
    ) =>
        (
            from service in state.Services
            where !service.IsRemoved
            from route in service.Spec.Ingress
            where route.Tls == next.Name
            from host in route.Hosts
            where Covers(before, host) && !Covers(next, host)
            select $"The new certificate is not valid for {host}, for which {service.FullName} uses the present one. Store it under another name, or remove that host from the route first."
        ).FirstOrDefault();

    public static bool Covers(StoredIngressCertificate certificate, string host) =>
        certificate
            .Hosts.Intersect(
                [host, GeneratedIngressCertificateNames.GetWildcard(host)],
                StringComparer.OrdinalIgnoreCase
            )
            .Any();

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9._-]{0,62}\z")]
    private static partial Regex NameRegex();
}
