using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Notifications;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>Says what a change of a notification channel does. Each method gets the state before the change. Pure.</summary>
internal static class ChannelReviews
{
    public static ChangeReview ForPut(Snapshot state, ChannelItem channel)
    {
        var alerts = channel.Stacks.Count == 0 ? "all alerts" : $"the alerts of {Wording.List(channel.Stacks)}";
        var effect =
            $"Channel {channel.Name} sends {(channel.Type == ChannelTarget.Heartbeat ? "heartbeats" : alerts)} to {channel.Host}.";
        if (state.FindByName<NotificationChannel>(channel.Name) is not { } old)
            return ChangeReview.Harmless(effect);

        return ChangeReview.Disruptive(
            $"Channel {old.Name} exists already, and is replaced. Its present address at {old.Host} is forgotten.",
            old.Type == ChannelTarget.Webhook ? "Its present signing secret is no longer used." : null,
            effect
        );
    }

    public static ChangeReview ForRemoval(Snapshot state, ChannelItem channel)
    {
        var hasOther = state
            .GetAll<NotificationChannel>()
            .Any(other => other.Name != channel.Name && other.Type != ChannelTarget.Heartbeat);
        return ChangeReview.Disruptive(
            $"Channel {channel.Name} is removed, and sends nothing more to {channel.Host}.",
            channel.Queued == 0 ? null : $"Its queue of {Wording.Count(channel.Queued, "message")} is dropped.",
            hasOther ? null : "Alerts then reach nobody."
        );
    }
}
