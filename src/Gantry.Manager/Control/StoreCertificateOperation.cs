using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Gantry.Manager.Certificates;
using Gantry.Manager.Security;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Certificates;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Services;

namespace Gantry.Manager.Control;

/// <summary>Stores a certificate that a user has, its key encrypted, or replaces it. Nodes show it at once.</summary>
internal sealed partial class StoreCertificateOperation(StateStore store, DataKeyCipher box, TimeProvider time)
{
    public ValueTask<ObjectChangeOutcome<StoredIngressCertificate>> RunAsync(
        string name, PutCertificateRequest request, ExistencePrecondition precondition, Actor actor, bool dryRun, CancellationToken ct) =>
        store.UpdateAsync(tx => precondition.Check("certificate", name, tx.State.FindCertificate(name)) ?? Apply(tx, name, request, actor), dryRun, ct);

    private ObjectChangeOutcome<StoredIngressCertificate> Apply(Transaction tx, string name, PutCertificateRequest request, Actor actor)
    {
        var now = time.GetUtcNow();
        if (!NamePattern().IsMatch(name) || name is IngressTlsKeywords.Auto or IngressTlsKeywords.Internal or IngressTlsKeywords.Off or GeneratedIngressCertificateNames.Authority)
            return new ObjectChangeOutcome<StoredIngressCertificate>.Rejected($"'{name}' is not a valid certificate name: use letters, digits and . _ - only. The names {IngressTlsKeywords.Auto}, {IngressTlsKeywords.Internal}, {IngressTlsKeywords.Off} and {GeneratedIngressCertificateNames.Authority} are reserved.");
        StoredIngressCertificate next;
        try
        {
            next = IngressCertificateFactory.Read(tx.State.FindCertificate(name) ?? new StoredIngressCertificate(name, IngressCertificateSource.File, now), request.Chain, request.Key, box) with { UpdatedAt = now };
        }
        catch (Exception wrong) when (wrong is CryptographicException and not AuthenticationTagMismatchException or ArgumentException)
        {
            return new ObjectChangeOutcome<StoredIngressCertificate>.Rejected($"Cannot read the certificate or its key: {wrong.Message} Both must be in PEM format, and the key must not be encrypted.");
        }

        if (next.ValidUntil <= now)
            return new ObjectChangeOutcome<StoredIngressCertificate>.Rejected($"The certificate expired at {next.ValidUntil:u}.");
        tx.Put(next);
        tx.AddEvent(new ClusterEvent(now, EventType.CertificateStored, $"{actor} stored the certificate {name}, which is valid until {next.ValidUntil:u}.") { Actor = actor.Name, Address = actor.Address });
        return new ObjectChangeOutcome<StoredIngressCertificate>.Succeeded(next);
    }

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9._-]{0,62}\z")]
    private static partial Regex NamePattern();
}

/// <summary>Removes a certificate. Refused while a route names it.</summary>
internal sealed class RemoveCertificateOperation(StateStore store, TimeProvider time)
{
    public ValueTask<ObjectChangeOutcome<StoredIngressCertificate>> RunAsync(string name, Actor actor, bool dryRun, CancellationToken ct) =>
        store.UpdateAsync(tx => Apply(tx, name, actor), dryRun, ct);

    private ObjectChangeOutcome<StoredIngressCertificate> Apply(Transaction tx, string name, Actor actor)
    {
        if (tx.State.FindCertificate(name) is not { } known)
            return new ObjectChangeOutcome<StoredIngressCertificate>.NotFound($"Certificate '{name}' not found. List certificates with 'gantry certificate ls'.");
        if (tx.State.FindDeclaredServices(service => service.Ingress.Any(route => route.Tls == name)) is [var user, ..])
            return new ObjectChangeOutcome<StoredIngressCertificate>.Rejected($"Certificate {name} is used by service {user}. Remove it from the compose file of the service and deploy again first.");
        tx.Remove(known);

        // A new CA follows at once, and signs them again.
        foreach (var signed in tx.State.Certificates.Where(c => known.Source == IngressCertificateSource.Authority && c.Source == IngressCertificateSource.Internal).ToList())
            tx.Remove(signed);
        tx.AddEvent(new ClusterEvent(time.GetUtcNow(), EventType.CertificateRemoved, $"{actor} removed the certificate {name}.") { Actor = actor.Name, Address = actor.Address });
        return new ObjectChangeOutcome<StoredIngressCertificate>.Succeeded(known);
    }
}

/// <summary>Holds requests from outside to a service, or answers them again. Safe to repeat.</summary>
internal sealed class PauseServiceIngressOperation(StateStore store, TimeProvider time)
{
    public ValueTask<ObjectChangeOutcome<Service>> RunAsync(ServiceId id, bool isPaused, ServiceEtagPrecondition condition, Actor actor, bool dryRun, CancellationToken ct) =>
        store.UpdateAsync(tx => Apply(tx, id, isPaused, condition, actor), dryRun, ct);

    private ObjectChangeOutcome<Service> Apply(Transaction tx, ServiceId id, bool isPaused, ServiceEtagPrecondition condition, Actor actor)
    {
        if (tx.State.Find(id) is not { IsRemoved: false } service)
            return new ObjectChangeOutcome<Service>.NotFound($"Service '{id}' was removed.");
        if (condition.Refuse(tx.State, service) is { } stale)
            return new ObjectChangeOutcome<Service>.PreconditionFailed(stale);
        if (service.Spec.Ingress.Count == 0)
            return new ObjectChangeOutcome<Service>.Rejected($"Service '{service.FullName}' has no routes. Add x-gantry.ingress to the service in the compose file.");
        if (service.IsIngressPaused == isPaused)
            return new ObjectChangeOutcome<Service>.Succeeded(service);
        var next = service with { IsIngressPaused = isPaused };
        tx.Put(next);
        tx.AddEvent(new ClusterEvent(time.GetUtcNow(), isPaused ? EventType.IngressPaused : EventType.IngressResumed, $"{actor} {(isPaused ? "paused" : "resumed")} requests to {service.FullName}.")
        {
            Stack = service.Stack,
            Service = service.Name,
            Actor = actor.Name,
            Address = actor.Address,
        });
        return new ObjectChangeOutcome<Service>.Succeeded(next);
    }
}
