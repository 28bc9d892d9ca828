using System.Net.Mail;
using System.Security.Cryptography;
using System.Text.Json;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Store;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Notifications;

namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>Adds, tests and removes notification channels. Each method throws <see cref="ApiProblemException"/> if it refuses.</summary>
internal sealed class ChannelOperations(StateStore store, DataKeyCipher cipher, IdGenerator ids, TimeProvider time)
{
    /// <summary>All channels can change in one transaction.</summary>
    private const int MaxChannels = 20;

    private const int SigningKeyBytes = 32;

    public static ChannelItem ToItem(NotificationChannel channel) =>
        new(
            channel.Name,
            channel.Type,
            channel.Host,
            channel.Stacks,
            channel.Open,
            channel.Queue.Count,
            channel.Problem,
            channel.Labels
        );

    public static NotificationChannel Get(Snapshot state, string name) =>
        state.FindByName<NotificationChannel>(name)
        ?? throw ApiProblemFactory.CreateNotFound(
            $"Notification channel '{name}' not found. List channels with 'gantry notification ls'."
        );

    /// <summary>Adds a channel, or replaces one. The new receiver then gets the messages that the old one has not accepted.</summary>
    public async Task<ChannelItem> AddAsync(
        string name,
        AddChannelRequest request,
        RequestContext call,
        CancellationToken ct
    )
    {
        if ((ValidateNames(name, request) ?? ValidateUrl(request) ?? ValidateMail(request)) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);
        var key = request.Type == ChannelTarget.Webhook ? RandomNumberGenerator.GetBytes(SigningKeyBytes) : null;
        var target = new ChannelTarget(request.Url)
        {
            SigningKey = key,
            From = request.From,
            To = request.To,
        };
        var channel = new NotificationChannel(
            name,
            request.Type,
            new Uri(request.Url).Authority,
            cipher.Seal(JsonSerializer.SerializeToUtf8Bytes(target, ApiJsonContext.Default.ChannelTarget)),
            time.GetUtcNow()
        )
        {
            Stacks = request.Stacks ?? [],
            Labels = request.Labels ?? new Dictionary<string, string>(),
        };
        var item = await store.UpdateAsync(tx => Add(tx, channel, call.Actor), call.IsDryRun, ct);
        return item with { Secret = key is null || call.IsDryRun ? null : $"whsec_{Convert.ToBase64String(key)}" };
    }

    /// <summary>Queues a test message, and ends the wait for the next attempt.</summary>
    public ValueTask<ChannelItem> TestAsync(string name, RequestContext call, CancellationToken ct) =>
        store.UpdateAsync(
            tx =>
            {
                if (tx.State.Settings.IsPausedCopy)
                    throw ApiProblemFactory
                        .CreateRefused("This cluster is a copy, and sends no notifications.")
                        .WithNextStep(DataNextSteps.ResumeCopy());
                var alert = new Alert(
                    "test",
                    name,
                    $"Test of channel {name}",
                    $"{call.Actor} sent this message.",
                    "There is nothing to do."
                );
                var message = NotificationPlanner.Create(
                    store.Current,
                    alert,
                    isResolved: false,
                    ids,
                    time.GetUtcNow()
                );
                var channel = NotificationPlanner.Enqueue(Get(tx.State, name), [message]) with
                {
                    Problem = null,
                    RetryAt = null,
                };
                tx.Put(channel);
                return Record(tx, channel, call.Actor, NotificationEventType.Tested, "tested");
            },
            call.IsDryRun,
            ct
        );

    /// <summary>Removes a channel with the messages that it has not received.</summary>
    public ValueTask<ChannelItem> RemoveAsync(string name, RequestContext call, CancellationToken ct) =>
        store.UpdateAsync(
            tx =>
            {
                var channel = Get(tx.State, name);
                tx.Remove(channel);
                return Record(tx, channel, call.Actor, NotificationEventType.Removed, "removed");
            },
            call.IsDryRun,
            ct
        );

    private ChannelItem Add(Transaction tx, NotificationChannel channel, Actor actor)
    {
        if (tx.State.FindByName<NotificationChannel>(channel.Name) is { } previous)
        {
            if (channel.Type != ChannelTarget.Heartbeat)
                channel = channel with { Open = previous.Open, Queue = previous.Queue };
            tx.Put(channel);
            return Record(tx, channel, actor, NotificationEventType.Added, "replaced");
        }

        if (tx.State.GetAll<NotificationChannel>().Count() >= MaxChannels)
            throw ApiProblemFactory.CreateRefused($"A cluster can have at most {MaxChannels} notification channels.");
        tx.Put(channel);
        return Record(tx, channel, actor, NotificationEventType.Added, "added");
    }

    private ChannelItem Record(Transaction tx, NotificationChannel channel, Actor actor, string type, string verb)
    {
        var message = $"{actor} {verb} notification channel {channel.Name} ({channel.Type} to {channel.Host}).";
        tx.AddEvent(actor.CreateEvent(time.GetUtcNow(), type, message));
        return ToItem(channel);
    }

    private static string? ValidateNames(string name, AddChannelRequest request)
    {
        if (StackAdmissionChecks.ValidateName(name) is not null)
            return $"Invalid channel name '{name}': use at most 63 characters of a-z, 0-9, '_' and '-'.";
        if (!ChannelTarget.Types.Contains(request.Type))
            return $"The type must be one of {string.Join(", ", ChannelTarget.Types)}, but it is '{request.Type}'.";
        if (request is { Type: ChannelTarget.Heartbeat, Stacks.Count: > 0 })
            return "A heartbeat is for the whole cluster, and cannot be limited to stacks.";
        return (request.Stacks ?? [])
            .Select(s => StackAdmissionChecks.ValidateName(s ?? ""))
            .FirstOrDefault(p => p is not null)
            ?? LabelValidator.Validate("A notification channel", request.Labels);
    }

    // The message does not repeat the URL, which may contain a secret.
    private static string? ValidateUrl(AddChannelRequest request)
    {
        string[] schemes = request.Type == ChannelTarget.Mail ? ["smtp", "smtps"] : ["https", "http"];
        return
            Uri.TryCreate(request.Url, UriKind.Absolute, out var url)
            && url.Host.Length > 0
            && schemes.Contains(url.Scheme)
            ? null
            : $"The URL of a channel of type {request.Type} must begin with {schemes[0]}:// or {schemes[1]}://, and have a host.";
    }

    private static string? ValidateMail(AddChannelRequest request)
    {
        if (request.Type != ChannelTarget.Mail)
            return request is { From: null, To: null or [] }
                ? null
                : "Only a channel of type mail has 'from' and 'to'.";
        if (request is not { From: { } from, To: [_, ..] to })
            return "A channel of type mail needs a sender ('from') and at least one recipient ('to').";
        return to.Prepend(from)
            .Where(address => !MailAddress.TryCreate(address, out _))
            .Select(address => $"'{address}' is not a mail address.")
            .FirstOrDefault();
    }
}
