using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Threading;

namespace Gantry.Cli.Commands.Cluster.Administration;

/// <summary>
/// <c>gantry health</c>: exits with 0 if the server is healthy and 1 if not; for health checks of all kinds.
/// </summary>
internal static class HealthCommand
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    public static Command Create(SharedArguments shared) =>
        new Command(
            "health",
            "Check the health of the server, or of the worker on this machine: exits with 0 if it is healthy, otherwise with 1"
        )
            .With(shared.Common.Silent, shared.Common.Output, shared.Common.Format)
            .WithAction(shared, async (context, ct) =>
            {
                context.RejectQuietWithOutput(context.Common.Output);
                context.RejectQuietWithOutput(context.Common.Format);
                var format = context.GetDocumentFormat();
                var report = await FetchAsync(context, ct);
                if (!context.Get(context.Common.Silent))
                {
                    context.PrintDocument(
                        format,
                        report,
                        report.Source,
                        static () => CliJsonContext.Default.ServerHealthReport,
                        r => context.Printer.WriteLine(FormatReport(r))
                    );
                    if (format is OutputFormat.Table && report.Fix is { } fix)
                        context.Printer.WriteHint(fix);
                }

                return report.IsHealthy ? ExitCode.Ok : ExitCode.Error;
            });

    private static string FormatReport(ServerHealthReport report) =>
        report.IsHealthy
            ? $"healthy: {report.Source}"
            : $"unhealthy: {TerminalTextSanitizer.Sanitize(report.Problem ?? "")}";

    /// <returns>Null unless the target is the socket of a machine that runs only a worker.</returns>
    private static ApiClient? FindWorker(CommandContext context) =>
        context.Target.Addresses is [ApiAddress.UnixSocketAddress { Path: var control }]
        && !File.Exists(control)
        && WorkerSocket.GetPath(control) is var path
        && File.Exists(path)
            ? new ApiClient(new([new ApiAddress.UnixSocketAddress(path)]), context.Time)
            : null;

    private static async Task<ServerHealthReport> FetchAsync(CommandContext context, CancellationToken ct)
    {
        var api = FindWorker(context) ?? context.Api;
        var source = api.Target.ToString();
        try
        {
            var system = await TimeoutRunner.RunAsync(
                RequestTimeout,
                context.Time,
                token => api.CallAsync(ClusterApi.GetServer, token),
                ct
            );
            var problems = system
                .Checks.Where(c => c.Problem is not null)
                .Select(c => $"{c.Name}: {c.Problem}")
                .ToList();
            return new ServerHealthReport(
                problems.Count == 0,
                $"{api.LastAddress}",
                problems.Count == 0 ? null : string.Join(" ", problems),
                problems.Count == 0 ? null : "Run gantry doctor for details and fixes."
            );
        }
        catch (CliException ex) when (ex.Code == "forbidden")
        {
            throw new CliException(ExitCode.Error, $"Cannot check the health of {source}. {ex.Message}", ex.Hint, ex);
        }
        catch (CliException ex)
        {
            return new ServerHealthReport(false, source, ex.Message, ex.Hint);
        }
        catch (TimeoutException)
        {
            return new ServerHealthReport(
                false,
                source,
                $"{source} did not respond within {RequestTimeout.TotalSeconds:0} s.",
                "Check the connection with: gantry doctor"
            );
        }
    }
}
