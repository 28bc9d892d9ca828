using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Notifications;

namespace Gantry.Cli.Commands.Observe.Notifications;

/// <summary><c>gantry notification silence …</c></summary>
internal static class SilenceCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("silence", "Hold back alerts for a time").With(
            CreateAdd(shared),
            SharedArguments
                .CreateListCommand("List the silences")
                .WithListOptions(shared, canWatch: true, canTruncate: false)
                .WithAction(shared, (context, ct) => context.ListAsync(NotificationApi.ListSilences, DefineTable, ct)),
            CreateRm(shared)
        );

    private static Command CreateAdd(SharedArguments shared)
    {
        var command = new Command("add", "Hold back new alerts. Those that outlast the silence are sent when it ends");
        var subject = command.AddArgument(
            "SUBJECT",
            "A node, a stack, the full name of a service, a certificate, or all"
        );
        var duration = command.AddText("--for", "DURATION", "How long (default 1h)");
        return command
            .With(shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var silence = await context.ChangeAsync(
                    NotificationApi.PutSilence.Bind(
                        context.Get(subject),
                        new SilenceRequest(TimeOptionParser.Parse("--for", context.Get(duration) ?? "1h"))
                    ),
                    ct
                );
                context.Printer.WriteLine(
                    $"{(context.IsDryRun ? "Would silence" : "Silenced")} {silence.Subject} until {silence.Until:u}."
                );
                return ExitCode.Ok;
            });
    }

    private static Command CreateRm(SharedArguments shared)
    {
        var subjects = SharedArguments.ToVariadic(
            shared.CreateNameArgument(
                "SUBJECT",
                "Subject of the silence",
                new CompletionSource(NotificationApi.ListSilences, "subject")
            )
        );
        return new Command("rm", "End one or more silences")
            .With(subjects, shared.Common.DryRun)
            .WithAction(shared, (context, ct) =>
                PerObjectCommandRunner.ChangeEachAsync(
                    context,
                    NotificationApi.RemoveSilence,
                    context.Get(subjects),
                    s => $"Would end the silence of {s}.",
                    ct
                )
            );
    }

    private static TableDefinition<Silence> DefineTable() =>
        new(
            ApiJsonContext.Default.Silence,
            silence => silence.Subject,
            silence => silence.Subject,
            [
                new("SUBJECT", (silence, _) => silence.Subject),
                new("UNTIL", (silence, _) => $"{silence.Until:u}"),
                new("BY", (silence, _) => silence.CreatedBy),
            ],
            new Dictionary<string, FilterKeyDefinition<Silence>> { ["subject"] = new(silence => [silence.Subject]) }
        );
}
