using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Certificates;
using Gantry.Model.Events;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>Removes a certificate. Refused while a route names it.</summary>
internal sealed class RemoveCertificateOperation(StateStore store, TimeProvider time)
{
    public ValueTask<StoredIngressCertificate> RunAsync(string name, RequestContext call, CancellationToken ct) =>
        store.UpdateAsync(tx => Apply(tx, name, call.Actor), call.IsDryRun, ct);

    private StoredIngressCertificate Apply(Transaction tx, string name, Actor actor)
    {
        if (tx.State.FindCertificate(name) is not { } existing)
            throw ApiProblemFactory.CreateNotFound(
                $"Certificate '{name}' not found. List certificates with 'gantry certificate ls'."
            );
        if (tx.State.FindDeclaredServices(service => service.Ingress.Any(route => route.Tls == name)) is [var user, ..])
            throw ApiProblemFactory.CreateRefused(
                $"Certificate {name} is used by service {user}. Remove it from the compose file of the service and deploy again first."
            );
        tx.Remove(existing);

        // A new CA is created immediately and signs these certificates again.
        foreach (
            var signed in tx
                .State.Certificates.Where(c =>
                    existing.Source == IngressCertificateSource.Authority
                    && c.Source == IngressCertificateSource.Internal
                )
                .ToList()
        )
            tx.Remove(signed);
        tx.AddEvent(
            actor.CreateEvent(
                time.GetUtcNow(),
                EventType.CertificateRemoved,
                $"{actor} removed the certificate {name}."
            )
        );
        return existing;
    }
}
