using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Users;
using static Gantry.Web.Actions.CommandLine;

namespace Gantry.Web.Actions.Catalog;

/// <summary>The changes of channels and silences.</summary>
public static class AlertActions
{
    // The command leaves out the URL, which is often a secret.
    public static UserAction AddChannel(string name, AddChannelRequest channel) =>
        new(
            "Add channel",
            $"Add channel {name}",
            $"gantry notification add {name:NAME} URL --type {channel.Type}{Option("--from", channel.From)}{Option("--to", channel.To ?? [])}",
            () => NotificationApi.PutChannel.Bind(name, channel)
        )
        {
            Needs = Role.Admin,
        };

    public static UserAction Test(string channel) =>
        new("Test", $"Test {channel}", $"gantry notification test {channel}", () =>
            NotificationApi.TestChannel.Bind(channel)
        )
        {
            Needs = Role.Admin,
        };

    public static UserAction Remove(string channel) =>
        new("Remove", $"Remove {channel}", $"gantry notification rm {channel}", () =>
            NotificationApi.RemoveChannel.Bind(channel)
        )
        {
            Needs = Role.Admin,
        };

    public static UserAction Silence(string subject, int hours) =>
        new("Silence", $"Silence {subject}", $"gantry notification silence add {subject} --for {hours}h", () =>
            NotificationApi.PutSilence.Bind(subject, new(TimeSpan.FromHours(hours)))
        )
        {
            Needs = Role.Operator,
        };

    public static UserAction EndSilence(string subject) =>
        new("End", $"End the silence of {subject}", $"gantry notification silence rm {subject}", () =>
            NotificationApi.RemoveSilence.Bind(subject)
        )
        {
            Needs = Role.Operator,
        };
}
