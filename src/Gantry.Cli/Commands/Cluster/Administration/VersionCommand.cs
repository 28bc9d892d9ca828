using System.CommandLine;
using System.Text.Json;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Threading;

namespace Gantry.Cli.Commands.Cluster.Administration;

/// <summary><c>gantry version</c>: prints the client's version, and the server's if it responds at once.</summary>
internal static class VersionCommand
{
    private const string NoServer = "The endpoint is not a Gantry server.";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(1);

    public static Command Create(SharedArguments shared)
    {
        var command = new Command("version", "Show the client and server versions");
        var clientOnly = command.AddFlag("--client", "Only show the client version");
        return command
            .With(shared.Common.Output, shared.Common.Format)
            .WithAction(shared, async (context, ct) =>
            {
                var format = context.GetDocumentFormat();
                var report = context.Get(clientOnly)
                    ? new VersionReport(ProductVersion.Text, null, null, null, null)
                    : await FetchAsync(context, ct);
                context.PrintDocument(
                    format,
                    report,
                    report.Client,
                    static () => CliJsonContext.Default.VersionReport,
                    r => Print(context.Printer, r)
                );
                return ExitCode.Ok;
            });
    }

    private static async Task<VersionReport> FetchAsync(CommandContext context, CancellationToken ct)
    {
        string? address = null;
        try
        {
            address = context.Target.ToString();
            var response = await TimeoutRunner.RunAsync(
                RequestTimeout,
                context.Time,
                token => context.Api.GetBytesAsync(ClusterApi.GetServer, token),
                ct
            );
            return ReadJsonString(response.Span, "version"u8) is { } version
                ? new VersionReport(
                    ProductVersion.Text,
                    version,
                    ReadJsonString(response.Span, "engineVersion"u8),
                    address,
                    null
                )
                : new VersionReport(ProductVersion.Text, null, null, address, NoServer);
        }
        catch (CliException ex)
        {
            return new VersionReport(ProductVersion.Text, null, null, address, ex.Message);
        }
        catch (JsonException)
        {
            return new VersionReport(ProductVersion.Text, null, null, address, NoServer);
        }
        catch (TimeoutException)
        {
            var problem = $"{address} did not respond within {RequestTimeout.TotalSeconds:0} s.";
            return new VersionReport(ProductVersion.Text, null, null, address, problem);
        }
    }

    // Only two fields are needed; initializing JSON for the whole response would take longer than the call itself.
    private static string? ReadJsonString(ReadOnlySpan<byte> answer, ReadOnlySpan<byte> member)
    {
        var reader = new Utf8JsonReader(answer);
        while (reader.Read())
        {
            if (
                reader is { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 }
                && reader.ValueTextEquals(member)
                && reader.Read()
            )
                return reader.TokenType == JsonTokenType.String ? reader.GetString() : null;
        }

        return null;
    }

    private static void Print(Printer printer, VersionReport report)
    {
        printer.WriteLine($"gantry {report.Client}");
        if (report.Server is not null)
            printer.WriteLine($"server {report.Server} at {report.Address}, engine {report.Engine}");
        else if (report.Problem is not null)
            printer.WriteLine($"server: {TerminalTextSanitizer.Sanitize(report.Problem)}");
    }
}
