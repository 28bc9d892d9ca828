using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Notifications;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Notifications;

/// <summary>The API routes for silences.</summary>
internal sealed class SilenceRoutes(StateStore store, TimeProvider time) : IApiRoutes
{
    private static readonly TimeSpan MaxDuration = TimeSpan.FromDays(30);

    public void Map(ApiRouteTable routes)
    {
        routes.MapList("/v1/silences", "Returns the silences of notifications.", _ => new WatchableList<Silence>(
            state => state.GetAll<Silence>(),
            silence => silence.Subject,
            (state, subject) => state.FindByName<Silence>(subject),
            (_, change) => change is ObjectChange.Of<Silence> { Latest: var silence } ? [silence.Subject] : [],
            ApiJsonContext.Default.ListResponseSilence,
            ApiJsonContext.Default.WatchEventSilence
        ));
        routes.MapMutation(
            HttpMethods.Put,
            "/v1/silences/{subject}",
            new RouteMetadata(
                AccessLevel.Operate,
                "Holds back the alerts of a node, stack, service or certificate, or 'all'."
            )
            {
                Request = typeof(SilenceRequest),
                Response = typeof(Silence),
            },
            request => ChangeAsync(request, Put)
        );
        routes.MapMutation(
            HttpMethods.Delete,
            "/v1/silences/{subject}",
            new RouteMetadata(AccessLevel.Operate, "Ends a silence.") { Response = typeof(Silence) },
            request => ChangeAsync(request, Remove)
        );
    }

    private async Task<ApiResponse> ChangeAsync(
        MutatingApiRequest request,
        Func<Transaction, string, MutatingApiRequest, Silence> change
    )
    {
        request.RejectPrecondition("A silence");
        var subject = request.Http.GetRouteText("subject");
        var silence = await store.UpdateAsync(tx => change(tx, subject, request), request.IsDryRun, request.Aborted);
        return ApiResponse.FromJson(silence, ApiJsonContext.Default.Silence);
    }

    private Silence Put(Transaction tx, string subject, MutatingApiRequest request)
    {
        var (duration, now) = (request.Read(ApiJsonContext.Default.SilenceRequest).Duration, time.GetUtcNow());
        if (duration <= TimeSpan.Zero || duration > MaxDuration)
            throw ApiProblemFactory.CreateRefused("A silence must last longer than 0 s, and at most 30 days.");

        // A misspelt name would silence nothing.
        if (!IsSubject(tx.State, subject))
            throw ApiProblemFactory.CreateNotFound(
                $"'{subject}' is not a node, a stack, the full name of a service, a volume, a certificate, or '{Silence.All}'."
            );
        var silence = new Silence(subject, now + duration, request.Actor.Name);
        tx.Put(silence);
        var message = $"{request.Actor} silenced the alerts of {subject} until {silence.Until:u}.";
        tx.AddEvent(request.Actor.CreateEvent(now, NotificationEventType.Silenced, message));
        return silence;
    }

    private Silence Remove(Transaction tx, string subject, MutatingApiRequest request)
    {
        var silence = tx.State.FindByName<Silence>(subject)
            ?? throw ApiProblemFactory.CreateNotFound(
                $"No silence for '{subject}' found. List silences with 'gantry notification silence ls'."
            );
        tx.Remove(silence);
        var message = $"{request.Actor} ended the silence of {subject}.";
        tx.AddEvent(request.Actor.CreateEvent(time.GetUtcNow(), NotificationEventType.Unsilenced, message));
        return silence;
    }

    private static bool IsSubject(Snapshot state, string name) =>
        name is Silence.All or BackupStatus.Cluster
        || state.FindNode(name) is not null
        || state.FindStack(name) is not null
        || state.FindVolume(name) is not null
        || state.FindCertificate(name) is not null
        || state.Services.Any(service => service.FullName == name);
}
