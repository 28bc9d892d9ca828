using Gantry.Cli.Output;
using Gantry.Cli.Output.Progress;

namespace Gantry.Cli.Commands.Deployments;

/// <summary>Chooses the format in which a command shows progress.</summary>
internal static class ProgressViewFactory
{
    public static IProgressView Create(CommandContext session)
    {
        var form = session.Get(session.Common.Progress) ?? "auto";
        if (form == "auto" && session.GetOutputFormat() is not OutputFormat.Table)
            form = "none";
        return form switch
        {
            "auto" when session.Printer.IsTerminal && session.Environment.Variable("TERM") != "dumb" => new TerminalProgress(session.Printer),
            "auto" or "plain" => new LineProgress(session.Printer),
            "json" => new JsonProgress(session.Printer),
            "none" or "quiet" => new SilentProgress(),
            _ => throw CliException.CreateUsageError($"--progress {form}: must be auto, plain, json or none."),
        };
    }
}
