using System.CommandLine;

namespace Gantry.Cli.Commands;

/// <summary>
/// The <c>--timeout</c> option of commands that wait for an operation on the server, which continues without them.
/// </summary>
internal sealed class TimeoutOption(string description, int minutes)
{
    public Option<string?> Option { get; } =
        new("--timeout")
        {
            Description =
                $"How long to wait for completion, for example 90s or 10m; 0 waits forever (default {minutes}m). {description} continues even after the timeout",
            HelpName = "DURATION",
        };

    /// <returns>The timeout, or null if there is none.</returns>
    public TimeSpan? GetTimeout(CommandContext context) =>
        context.Get(Option) switch
        {
            null => TimeSpan.FromMinutes(minutes),
            "0" => null,
            var text => TimeOptionParser.Parse("--timeout", text),
        };
}
