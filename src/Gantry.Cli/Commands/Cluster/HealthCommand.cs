using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster;

/// <summary><c>gantry health</c>: exits with 0 if the server is healthy and 1 if not; for health checks of all kinds.</summary>
internal static class HealthCommand
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    public static Command Create(SharedArguments parts) =>
        new Command("health", "Check the health of the server: exits with 0 if it is healthy, otherwise with 1")
            .With(parts.Common.Silent, parts.Common.Output, parts.Common.Format)
            .Does(parts, async (session, ct) =>
            {
                session.RefuseSilentOutput(session.Common.Output);
                session.RefuseSilentOutput(session.Common.Format);
                var form = session.DocumentForm();
                var report = await FetchAsync(session, ct);
                if (!session.Get(session.Common.Silent))
                {
                    session.PrintDocument(form, report, report.Source, static () => CliJsonContext.Default.ServerHealthReport, r => session.Printer.Line(TextOf(r)));
                    if (form is OutputFormat.Table && report.Fix is { } fix)
                        session.Printer.Hint(fix);
                }

                return report.IsHealthy ? ExitCode.Ok : ExitCode.Error;
            });

    private static string TextOf(ServerHealthReport report) =>
        report.IsHealthy ? $"healthy: {report.Source}" : $"unhealthy: {TerminalTextSanitizer.Of(report.Problem ?? "")}";

    private static async Task<ServerHealthReport> FetchAsync(CommandContext session, CancellationToken ct)
    {
        var source = session.Target.ToString();
        try
        {
            var system = await TimeoutRunner.WithinAsync(
                Patience, session.Time, token => session.Api.GetAsync(ApiPathBuilder.Of("system"), ApiJsonContext.Default.ServerStatus, token), ct);
            var problems = system.Checks.Where(c => c.Problem is not null).Select(c => $"{c.Name}: {c.Problem}").ToList();
            return new ServerHealthReport(problems.Count == 0, source, problems.Count == 0 ? null : string.Join(" ", problems), problems.Count == 0 ? null : "Run gantry doctor for details and fixes.");
        }
        catch (CliException e)
        {
            return new ServerHealthReport(false, source, e.Message, e.Hint);
        }
        catch (TimeoutException)
        {
            return new ServerHealthReport(false, source, $"{source} did not respond within {Patience.TotalSeconds:0} s.", "Check the connection with: gantry doctor");
        }
    }
}
