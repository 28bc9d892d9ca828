using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace Gantry.Hosting;

/// <summary>Configures the server's log: standard output, one line per entry, times in UTC.</summary>
internal static class ServerLoggerFactory
{
    public static ILoggerFactory Create(bool asJson = false) => Create(LogLevel.None, asJson);

    /// <summary>Logs to standard error, for a process that uses standard output for other data.</summary>
    public static ILoggerFactory CreateOnErrorStream() => Create(LogLevel.Trace, asJson: false);

    /// <param name="errorStreamFrom">Entries of at least this level go to standard error.</param>
    private static ILoggerFactory Create(LogLevel errorStreamFrom, bool asJson) =>
        LoggerFactory.Create(logging =>
            logging
                .AddSimpleConsole(console =>
                {
                    console.SingleLine = true;
                    console.ColorBehavior = LoggerColorBehavior.Disabled;
                    console.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ ";
                    console.UseUtcTimestamp = true;
                })
                .AddJsonConsole(console =>
                {
                    console.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ";
                    console.UseUtcTimestamp = true;
                })
                .AddConsole(console =>
                {
                    console.FormatterName = asJson ? ConsoleFormatterNames.Json : ConsoleFormatterNames.Simple;
                    console.LogToStandardErrorThreshold = errorStreamFrom;
                })
                .SetMinimumLevel(LogLevel.Information)
                .AddFilter("Microsoft", LogLevel.Warning)
                // This category would log every connection above the limit.
                .AddFilter("Microsoft.AspNetCore.Server.Kestrel.Connections", LogLevel.Error)
                // This category would log every request that a task did not answer.
                .AddFilter("Yarp", LogLevel.Error)
                // If a host cannot start, the exception is also thrown, and we report it in one sentence.
                .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None)
        );
}
