using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Compose.Values;
using Gantry.Model.Api;
using Gantry.Model.Settings;

namespace Gantry.Cli.Commands.Cluster.Administration;

/// <summary><c>gantry cluster update</c>, with an option for each row of <see cref="ClusterSettingTable"/>.</summary>
internal static class ClusterUpdateCommand
{
    private delegate ClusterUpdateRequest ReadOption(CommandContext context, ClusterUpdateRequest request);

    public static Command Create(SharedArguments shared)
    {
        var command = new Command(
            "update",
            "Update cluster settings. Running tasks are not moved, except with --rebalance auto"
        );
        var readers = ClusterSettingTable.All.Select(setting => AddOption(command, setting)).ToList();
        return command
            .With(shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var request = readers.Aggregate(new ClusterUpdateRequest(), (filled, read) => read(context, filled));
                if (request == new ClusterUpdateRequest())
                    throw CliException.CreateUsageError(
                        "No changes given.",
                        "Run gantry cluster update --help to see the options."
                    );
                ClusterCommands.Print(context.Printer, await context.ChangeAsync(ClusterApi.Update.Bind(request), ct));
                return ExitCode.Ok;
            });
    }

    private static ReadOption AddOption(Command command, ClusterSetting setting) =>
        setting switch
        {
            ClusterSetting<bool> flag => AddOption(command, flag, (bool? value) => value!.Value),
            ClusterSetting<int> number => AddOption(command, number, (int? value) => value!.Value),
            ClusterSetting<long> size => AddOption(command, size, (string text) => ParseSize(size.Option, text)),
            ClusterSetting<TimeSpan> span => AddOption(command, span, (string text) =>
                TimeOptionParser.Parse(span.Option, text)
            ),
            ClusterSetting<string> word => AddOption(command, word, (string text) => CheckChoice(word, text)),
            ClusterSetting<string[]> list => AddOption(command, list, (string[] texts) => texts),
            ClusterSetting<InstanceType[]> types => AddOption(command, types, (string[] texts) =>
                Array.ConvertAll(texts, ParseType)
            ),
            _ => throw new UnreachableException($"There is no parser for the type of {setting.Option}."),
        };

    private static ReadOption AddOption<TTyped, T>(Command command, ClusterSetting<T> setting, Func<TTyped, T> parse)
    {
        var option = command.Declare(
            new Option<TTyped>(setting.Option) { Description = setting.Help, HelpName = setting.ValueName }
        );
        if (setting.Choices.Count > 0)
            option.CompletionSources.Add([.. setting.Choices]);
        return (context, request) =>
            context.IsGiven(option) ? setting.Request(request, parse(context.Get(option)!)) : request;
    }

    private static string CheckChoice(ClusterSetting setting, string text) =>
        setting.Choices is [.., var last] && !setting.Choices.Contains(text)
            ? throw CliException.CreateUsageError(
                $"{setting.Option} {text}: must be {string.Join(", ", setting.Choices.SkipLast(1))} or {last}."
            )
            : text;

    private static long ParseSize(string option, string text) =>
        ByteSizeParser.Parse(text)
        ?? throw CliException.CreateUsageError($"{option} must be a size such as 50g, but it is '{text}'.");

    private static InstanceType ParseType(string text) =>
        text.Split('=', ',') is [var name, var cores, var memory]
        && double.TryParse(cores, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var cpus)
        && double.IsFinite(cpus)
        && ByteSizeParser.Parse(memory) is { } bytes
            ? new InstanceType(name, cpus, bytes)
            : throw CliException.CreateUsageError($"--type-add {text}: must be NAME=CPUS,MEMORY, for example db=2,8g.");
}
