using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster;

/// <summary><c>gantry health</c>: exits with 0 if the server is healthy and 1 if not; for health checks of all kinds.</summary>
internal static class HealthCommand
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    public static Command Create(SharedArguments parts) =>
        new Command("health", "Check the health of the server: exits with 0 if it is healthy, otherwise with 1")
            .With(parts.Common.Silent, parts.Common.Output, parts.Common.Format)
            .WithAction(parts, async (session, ct) =>
            {
                session.RejectQuietWithOutput(session.Common.Output);
                session.RejectQuietWithOutput(session.Common.Format);
                var form = session.GetDocumentFormat();
                var report = await FetchAsync(session, ct);
                if (!session.Get(session.Common.Silent))
                {
                    session.PrintDocument(form, report, report.Source, static () => CliJsonContext.Default.ServerHealthReport, r => session.Printer.WriteLine(FormatReport(r)));
                    if (form is OutputFormat.Table && report.Fix is { } fix)
                        session.Printer.WriteHint(fix);
                }

                return report.IsHealthy ? ExitCode.Ok : ExitCode.Error;
            });

    private static string FormatReport(ServerHealthReport report) =>
        report.IsHealthy ? $"healthy: {report.Source}" : $"unhealthy: {TerminalTextSanitizer.Sanitize(report.Problem ?? "")}";

    private static async Task<ServerHealthReport> FetchAsync(CommandContext session, CancellationToken ct)
    {
        var source = session.Target.ToString();
        try
        {
            var system = await TimeoutRunner.RunAsync(
                RequestTimeout, session.Time, token => session.Api.GetAsync(ApiPathBuilder.Build("system"), ApiJsonContext.Default.ServerStatus, token), ct);
            var problems = system.Checks.Where(c => c.Problem is not null).Select(c => $"{c.Name}: {c.Problem}").ToList();
            return new ServerHealthReport(problems.Count == 0, source, problems.Count == 0 ? null : string.Join(" ", problems), problems.Count == 0 ? null : "Run gantry doctor for details and fixes.");
        }
        catch (CliException e)
        {
            return new ServerHealthReport(false, source, e.Message, e.Hint);
        }
        catch (TimeoutException)
        {
            return new ServerHealthReport(false, source, $"{source} did not respond within {RequestTimeout.TotalSeconds:0} s.", "Check the connection with: gantry doctor");
        }
    }
}
