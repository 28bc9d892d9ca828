using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Orchestration.Planning;
using Gantry.Store;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Notifications;

namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>The API routes for alerts and their silences.</summary>
internal sealed class SilenceRoutes(StateStore store, AlertReader alerts, TimeProvider time) : IApiRoutes
{
    private static readonly TimeSpan MaxDuration = TimeSpan.FromDays(30);

    public void Map(ApiRouteTable routes)
    {
        routes.MapRead(
            AccessLevel.Read,
            StackScopedRoleAccess.Filtered,
            NotificationApi.ListAlerts,
            "Returns the open alerts, also those that are silenced or that no channel gets.",
            (http, _) => Task.FromResult(ListAlerts(store.Current, http.Caller))
        );
        routes.MapList(
            NotificationApi.ListSilences,
            "Returns the silences of notifications.",
            _ => new WatchableList<Silence>(
                state => state.GetAll<Silence>(),
                silence => silence.Subject,
                (state, subject) => state.FindByName<Silence>(subject),
                (_, change) => change is ObjectChange.Of<Silence> { Latest: var silence } ? [silence.Subject] : []
            )
        );
        routes.MapMutation(
            NotificationApi.PutSilence,
            new RouteMetadata(
                AccessLevel.Operate,
                "Holds back the alerts of a node, stack, service or certificate, or 'all'."
            ),
            request => ChangeAsync(request, (tx, subject) => Put(tx, subject, request))
        );
        routes.MapMutation(
            NotificationApi.RemoveSilence,
            new RouteMetadata(AccessLevel.Operate, "Ends a silence."),
            request => ChangeAsync(request, (tx, subject) => Remove(tx, subject, request))
        );
    }

    private ListResponse<AlertItem> ListAlerts(Snapshot state, Caller caller) =>
        new(alerts.Read(state, caller), $"{state.Revision}");

    private async Task<Silence> ChangeAsync(MutatingApiRequest request, Func<Transaction, string, Silence> change)
    {
        request.RejectPrecondition("A silence");

        // Routing leaves the slash in the name of a resource escaped.
        var subject = Uri.UnescapeDataString(request.Http.GetRouteText("subject"));
        return await store.UpdateAsync(tx => change(tx, subject), request.IsDryRun, request.Aborted);
    }

    private Silence Put(Transaction tx, string subject, MutatingApiRequest<SilenceRequest> request)
    {
        var (duration, now) = (request.ReadBody().Duration, time.GetUtcNow());
        if (duration <= TimeSpan.Zero || duration > MaxDuration)
            throw ApiProblemFactory.CreateRefused("A silence must last longer than 0 s, and at most 30 days.");

        // A misspelt name would silence nothing.
        if (
            !IsSubject(tx.State, subject)
            && alerts.Detect(tx.State, request.Caller, now).All(found => found.Alert.Subject != subject)
        )
            throw ApiProblemFactory.CreateNotFound(
                $"'{subject}' is not a node, a stack, the full name of a service, a volume, a certificate, or '{Silence.All}'."
            );
        var silence = new Silence(subject, now + duration, request.Actor.Name);
        tx.Put(silence);
        var what = subject == Silence.All ? "All new alerts" : $"New alerts of {subject}";
        request.Announce(
            ChangeReview.Harmless(
                $"{what} are held back for {SpecDiffBuilder.FormatDuration(duration)}. Those that are still open then are sent."
            )
        );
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
        request.Announce(ChangeReview.Harmless($"The silence of {subject} ends."));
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
