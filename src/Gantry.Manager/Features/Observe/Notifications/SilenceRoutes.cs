using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Notifications;
using Gantry.Orchestration.Planning;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>The API routes for alerts and their silences.</summary>
internal sealed class SilenceRoutes(StateStore store, AlertReader alerts, TimeProvider time)
    : NamedResourceRoutes<Silence, SilenceRequest, Silence>(store, time)
{
    private static readonly TimeSpan MaxDuration = TimeSpan.FromDays(30);

    protected override NamedResource<SilenceRequest, Silence> Resource { get; } =
        new("silence", "gantry notification silence ls", AccessLevel.Operate)
        {
            List = (NotificationApi.ListSilences, "Returns the silences of notifications."),
            Put = (
                NotificationApi.PutSilence,
                "Holds back the alerts of a node, stack, service or certificate, or 'all'."
            ),
            Remove = (NotificationApi.RemoveSilence, "Ends a silence."),
        };

    public override void Map(ApiRouteTable routes)
    {
        routes.MapRead(
            AccessLevel.Read,
            StackScopedRoleAccess.Filtered,
            NotificationApi.ListAlerts,
            "Returns the open alerts, also those that are silenced or that no channel gets.",
            (http, _) => Task.FromResult(ListAlerts(Store.Current, http.Caller))
        );
        base.Map(routes);
    }

    protected override Silence ToItem(Silence stored) => stored;

    protected override string GetName(Silence item) => item.Subject;

    // Routing leaves the slash in the name of a resource escaped.
    protected override string NormalizeName(string name) => Uri.UnescapeDataString(name);

    protected override Task<Silence> CreateAsync(string name, MutatingApiRequest<SilenceRequest> request)
    {
        var duration = request.ReadBody().Duration;
        if (duration <= TimeSpan.Zero || duration > MaxDuration)
            throw ApiProblemFactory.CreateRefused("A silence must last longer than 0 s, and at most 30 days.");

        // A misspelt name would silence nothing.
        var now = Time.GetUtcNow();
        if (
            !IsSubject(Store.Current, name)
            && alerts.Detect(Store.Current, request.Caller, now).All(found => found.Alert.Subject != name)
        )
            throw ApiProblemFactory.CreateNotFound(
                $"'{name}' is not a node, a stack, the full name of a service, a volume, a certificate, or '{Silence.All}'."
            );

        var what = name == Silence.All ? "All new alerts" : $"New alerts of {name}";
        request.Announce(
            ChangeReview.Harmless(
                $"{what} are held back for {SpecDiffBuilder.FormatDuration(duration)}. Those that are still open then are sent."
            )
        );
        return Task.FromResult(new Silence(name, now + duration, request.Actor.Name));
    }

    protected override ResourceEvent OnPut(Transaction tx, Silence stored, MutatingApiRequest request) =>
        new(NotificationEventType.Silenced, $"silenced the alerts of {stored.Subject} until {stored.Until:u}");

    protected override ResourceEvent OnRemoved(Transaction tx, Silence stored, MutatingApiRequest request)
    {
        request.Announce(ChangeReview.Harmless($"The silence of {stored.Subject} ends."));
        return new(NotificationEventType.Unsilenced, $"ended the silence of {stored.Subject}");
    }

    private static bool IsSubject(Snapshot state, string name) =>
        name is Silence.All or BackupStatus.Cluster
        || state.FindNode(name) is not null
        || state.FindStack(name) is not null
        || state.FindVolume(name) is not null
        || state.FindCertificate(name) is not null
        || state.Services.Any(service => service.FullName == name);

    private ListResponse<AlertItem> ListAlerts(Snapshot state, Caller caller) =>
        new(alerts.Read(state, caller), $"{state.Revision}");
}
