using Gantry.Cli.Output;
using Gantry.Cli.Output.Progress;

namespace Gantry.Cli.Commands.Apps.Deployments;

/// <summary>Chooses the format in which a command shows progress.</summary>
internal static class ProgressViewFactory
{
    public static IProgressView Create(CommandContext context)
    {
        var form = context.Get(context.Common.Progress) ?? "auto";
        if (form == "auto" && context.GetOutputFormat() is not OutputFormat.Table)
            form = "none";
        return form switch
        {
            "auto" when context.Printer.IsTerminal && context.Environment.Variable("TERM") != "dumb" =>
                new TerminalProgress(context.Printer),
            "auto" => new LineProgress(context.Printer),
            "plain" => new LineProgress(context.Printer) { ShowsEveryChange = true },
            "json" => new JsonProgress(context.Printer),
            "none" or "quiet" => new SilentProgress(),
            _ => throw CliException.CreateUsageError($"--progress {form}: must be auto, plain, json or none."),
        };
    }
}
