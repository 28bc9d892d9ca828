using System.Security.Cryptography;
using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Notifications;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>The API routes for notification channels. Only administrators choose where the server sends requests.</summary>
internal sealed class NotificationRoutes(StateStore store, DataKeyCipher cipher, IdGenerator ids, TimeProvider time)
    : NamedResourceRoutes<NotificationChannel, AddChannelRequest, ChannelItem>(store, time)
{
    /// <summary>All channels can change in one transaction.</summary>
    private const int MaxChannels = 20;

    private const int SigningKeyBytes = 32;

    protected override NamedResource<AddChannelRequest, ChannelItem> Resource { get; } =
        new("notification channel", "gantry notification ls", AccessLevel.Admin)
        {
            List = (NotificationApi.ListChannels, "Returns the notification channels, with their open alerts."),
            Get = (NotificationApi.GetChannel, "Returns a notification channel, without its URL."),
            Put = (NotificationApi.PutChannel, "Adds or replaces a notification channel."),
            Remove = (NotificationApi.RemoveChannel, "Removes a notification channel."),
        };

    public override void Map(ApiRouteTable routes)
    {
        base.Map(routes);
        routes.MapMutation(
            NotificationApi.TestChannel,
            new RouteMetadata(AccessLevel.Admin, "Queues a test message for a channel."),
            TestAsync
        );
        routes.MapRead(
            NotificationApi.GetProgress,
            "Returns whether the receiver of a channel has accepted its messages.",
            http => ReadProgress(Get(http, Store.Current))
        );
    }

    protected override ChannelItem ToItem(NotificationChannel stored) =>
        new(
            stored.Name,
            stored.Type,
            stored.Host,
            stored.Stacks,
            stored.Open,
            stored.Queue.Count,
            stored.Problem,
            stored.Labels
        );

    protected override string GetName(ChannelItem item) => item.Name;

    protected override Task<NotificationChannel> CreateAsync(string name, MutatingApiRequest<AddChannelRequest> request)
    {
        var body = request.ReadBody();
        if (ChannelValidator.Validate(name, body) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);

        var target = new ChannelTarget(body.Url)
        {
            SigningKey = body.Type == ChannelTarget.Webhook ? RandomNumberGenerator.GetBytes(SigningKeyBytes) : null,
            From = body.From,
            To = body.To,
        };
        var secret = cipher.Seal(JsonSerializer.SerializeToUtf8Bytes(target, ApiJsonContext.Default.ChannelTarget));
        return Task.FromResult(
            new NotificationChannel(name, body.Type, new Uri(body.Url).Authority, secret, Time.GetUtcNow())
            {
                Stacks = body.Stacks ?? [],
                Labels = body.Labels ?? new Dictionary<string, string>(),
            }
        );
    }

    // The new receiver gets the messages that the old one has not accepted.
    protected override NotificationChannel Merge(
        NotificationChannel created,
        NotificationChannel previous,
        AddChannelRequest body
    ) =>
        created.Type == ChannelTarget.Heartbeat
            ? created
            : created with
            {
                Open = previous.Open,
                Queue = previous.Queue,
            };

    protected override ResourceEvent OnPut(Transaction tx, NotificationChannel stored, MutatingApiRequest request)
    {
        if (tx.State.GetAll<NotificationChannel>().Count() > MaxChannels)
            throw ApiProblemFactory.CreateRefused($"A cluster can have at most {MaxChannels} notification channels.");

        request.Announce(ChannelReviews.ForPut(tx.Base, ToItem(stored)));
        var isNew = tx.Base.FindByName<NotificationChannel>(stored.Name) is null;
        return Describe(NotificationEventType.Added, isNew ? "added" : "replaced", stored);
    }

    protected override ResourceEvent OnRemoved(Transaction tx, NotificationChannel stored, MutatingApiRequest request)
    {
        request.Announce(ChannelReviews.ForRemoval(tx.Base, ToItem(stored)));
        return Describe(NotificationEventType.Removed, "removed", stored);
    }

    protected override ChannelItem ToCreatedItem(NotificationChannel stored, MutatingApiRequest request)
    {
        var target = JsonSerializer.Deserialize(
            cipher.Open(stored.SealedTarget),
            ApiJsonContext.Default.ChannelTarget
        )!;
        return ToItem(stored) with
        {
            Secret =
                target.SigningKey is null || request.IsDryRun
                    ? null
                    : $"whsec_{Convert.ToBase64String(target.SigningKey)}",
        };
    }

    private static ResourceEvent Describe(string type, string verb, NotificationChannel channel) =>
        new(type, $"{verb} notification channel {channel.Name} ({channel.Type} to {channel.Host})");

    private static ChangeProgress ReadProgress(NotificationChannel channel)
    {
        if (channel.Problem is { } problem)
            return new(ChangeProgressState.Failed, $"{channel.Host} has not accepted the message.")
            {
                Problems = [problem],
            };

        return channel.Queue.Count == 0
            ? new(ChangeProgressState.Succeeded, $"{channel.Host} has accepted the message.")
            : new(ChangeProgressState.Running, $"Sending to {channel.Host}.");
    }

    private async Task<ChannelItem> TestAsync(MutatingApiRequest request)
    {
        var channel = await Store.UpdateAsync(tx => QueueTest(tx, request), request.IsDryRun, request.Aborted);
        request.Announce(ChangeReview.Harmless($"Channel {channel.Name} sends a test message to {channel.Host}."));
        request.ReportProgressAt(NotificationApi.GetProgress.Bind(channel.Name));
        return ToItem(channel);
    }

    /// <summary>Also ends the wait for the next attempt.</summary>
    private NotificationChannel QueueTest(Transaction tx, MutatingApiRequest request)
    {
        CheckPreconditions(tx.State, request);
        if (tx.State.Settings.IsPausedCopy)
            throw ApiProblemFactory
                .CreateRefused("This cluster is a copy, and sends no notifications.")
                .WithNextStep(DataNextSteps.ResumeCopy());

        var channel = Get(request.Http, tx.State);
        var alert = new Alert(
            "test",
            channel.Name,
            $"Test of channel {channel.Name}",
            $"{request.Actor} sent this message.",
            "There is nothing to do."
        );
        var message = NotificationPlanner.Create(Store.Current, alert, isResolved: false, ids, Time.GetUtcNow());
        channel = NotificationPlanner.Enqueue(channel, [message]) with { Problem = null, RetryAt = null };
        tx.Put(channel);
        Record(tx, Describe(NotificationEventType.Tested, "tested", channel), request.Actor);
        return channel;
    }
}
