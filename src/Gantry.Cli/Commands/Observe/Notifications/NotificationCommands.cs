using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Notifications;

namespace Gantry.Cli.Commands.Observe.Notifications;

/// <summary><c>gantry notification …</c></summary>
internal static class NotificationCommands
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    public static Command Create(SharedArguments shared) =>
        new Command("notification", "Send messages about problems to a webhook, Slack, ntfy or mail").With(
            CreateAdd(shared),
            SharedArguments
                .CreateListCommand("List the notification channels")
                .WithListOptions(shared, canWatch: true)
                .WithAction(shared, (context, ct) => context.ListAsync(NotificationApi.ListChannels, DefineTable, ct)),
            CreateTest(shared),
            CreateRm(shared),
            SilenceCommands.Create(shared)
        );

    private static Argument<string> CreateChannelArgument(SharedArguments shared) =>
        shared.CreateNameArgument(
            "NAME",
            "Name of the channel",
            new CompletionSource(NotificationApi.ListChannels, "name")
        );

    private static Command CreateAdd(SharedArguments shared)
    {
        var command = new Command(
            "add",
            "Add or replace a channel. For a webhook, print the secret that signs its messages"
        );
        var name = command.AddArgument("NAME", "Name of the channel");
        var url = command.AddArgument("URL", "Address of the receiver; - reads it from standard input");
        var type = command.Declare(
            new Option<string>("--type")
            {
                Description = "webhook (default), slack, ntfy, mail or heartbeat",
                HelpName = "TYPE",
                DefaultValueFactory = _ => ChannelTarget.Webhook,
            }
        );
        var stacks = command.AddTexts("--stack", "STACK", "Only send alerts that affect this stack; can be repeated");
        var from = command.AddText("--from", "ADDRESS", "Sender of mail");
        var to = command.AddTexts("--to", "ADDRESS", "Recipient of mail; can be repeated");
        var labels = command.Declare(LabelOption.Create());
        return command
            .With(shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var request = new AddChannelRequest(
                    context.Get(type) ?? "",
                    context.Get(url) == "-"
                        ? await MissingArgumentPrompt.ReadOrAskSecretAsync(context, true, "URL: ", "URL", ct)
                        : context.Get(url),
                    context.GetAll(stacks),
                    context.Get(from),
                    context.GetAll(to),
                    LabelOption.Parse(context.GetAll(labels))
                );
                var channel = await context.ChangeAsync(
                    NotificationApi.PutChannel.Bind(context.Get(name), request),
                    ct
                );
                context.Printer.WriteNote(
                    context.IsDryRun
                        ? $"Would add channel {channel.Name}."
                        : $"Added channel {channel.Name}. Try it: gantry notification test {channel.Name}"
                );
                if (channel.Secret is { } secret)
                    context.Printer.WriteLine(secret);
                return ExitCode.Ok;
            });
    }

    private static Command CreateTest(SharedArguments shared)
    {
        var name = CreateChannelArgument(shared);
        return new Command("test", "Send a test message, and wait until the receiver has accepted it")
            .With(name)
            .WithAction(shared, async (context, ct) =>
            {
                var read = NotificationApi.GetChannel.Bind(context.Get(name));
                var channel = await context.Api.CallAsync(NotificationApi.TestChannel.Bind(context.Get(name)), ct);
                for (; channel is { Queued: > 0, Problem: null }; channel = await context.Api.CallAsync(read, ct))
                    await Task.Delay(PollInterval, context.Time, ct);
                if (channel.Problem is { } problem)
                    throw new CliException(
                        ExitCode.Error,
                        problem,
                        $"{(channel.Queued > 0 ? "The message stays queued and is retried. " : "")}If the address is wrong, add the channel again under the same name."
                    );
                context.Printer.WriteLine($"{channel.Host} accepted the message.");
                return ExitCode.Ok;
            });
    }

    private static Command CreateRm(SharedArguments shared)
    {
        var names = SharedArguments.ToVariadic(CreateChannelArgument(shared));
        return new Command("rm", "Remove one or more channels, with the messages that they have not received")
            .With(names, shared.Common.DryRun)
            .WithAction(shared, (context, ct) =>
                PerObjectCommandRunner.ChangeEachAsync(
                    context,
                    NotificationApi.RemoveChannel,
                    context.Get(names),
                    n => $"Would remove channel {n}.",
                    ct
                )
            );
    }

    private static TableDefinition<ChannelItem> DefineTable() =>
        new(
            ApiJsonContext.Default.ChannelItem,
            channel => channel.Name,
            channel => channel.Name,
            [
                new("NAME", (channel, _) => channel.Name),
                new("TYPE", (channel, _) => channel.Type),
                new("HOST", (channel, _) => channel.Host),
                new("STACKS", (channel, _) => channel.Stacks.Count == 0 ? "all" : string.Join(", ", channel.Stacks)),
                new("ALERTS", (channel, _) => $"{channel.Open.Count}"),
                new("QUEUED", (channel, _) => $"{channel.Queued}"),
                new("PROBLEM", (channel, _) => channel.Problem ?? ""),
            ],
            new Dictionary<string, FilterKeyDefinition<ChannelItem>>
            {
                ["name"] = new(channel => [channel.Name]),
                ["type"] = new(channel => [channel.Type]),
                ["label"] = new(channel => LabelFormatter.GetFilterValues(channel.Labels)),
            }
        );
}
