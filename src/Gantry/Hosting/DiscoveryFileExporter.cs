using System.Net;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Worker.Dns;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Hosting;

/// <summary>
/// Keeps a hosts file and a Caddyfile current. It is a client of the API, so that it also works on a follower. Without a
/// leader, the files keep their last content.
/// </summary>
internal sealed partial class DiscoveryFileExporter(
    string directory,
    IPEndPoint? resolver,
    ApiClient api,
    TimeProvider time,
    ILogger<DiscoveryFileExporter> log
) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private string? _revision;
    private string? _problem;
    private string? _warning;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            try
            {
                await ExportAsync(stoppingToken);
                _problem = null;
            }
            catch (Exception ex) when (ex is CliException or IOException or UnauthorizedAccessException)
            {
                if (ex.Message != _problem)
                    LogFailed(directory, _problem = ex.Message);
            }

            await Task.Delay(Interval, time, stoppingToken);
        }
    }

    private async Task ExportAsync(CancellationToken ct)
    {
        var status = await api.CallAsync(ClusterApi.GetServer, ct);
        if (status.Revision == _revision)
            return;
        var tasks = await api.CallAsync(TaskApi.List, ct);
        var routes = await api.CallAsync(IngressApi.ListRoutes, ct);
        await WriteAsync("hosts", string.Concat(tasks.Items.Where(task => task.InService).Select(FormatHost)), ct);
        await WriteAsync("Caddyfile", CaddyfileWriter.Write(routes.Items, resolver), ct);
        var warning = CaddyfileWriter.DescribeRefusedRoutes(routes.Items);
        if (warning is not null && warning != _warning)
            LogRefusedRoutes(warning);
        (_revision, _warning) = (status.Revision, warning);
    }

    private static string FormatHost(TaskItem task)
    {
        var service = $"{task.Service}.{task.Stack}.{NetworkNameIndex.Domain}";
        var own = task.Slot > 0 ? $"{task.Slot}.{service} " : "";
        return task.Observed.Addresses is [var first, ..] ? $"{first.Address} {own}{service} tasks.{service}\n" : "";
    }

    // Readers reload a file whenever it changes, and must never see half of one.
    private async Task WriteAsync(string name, string entries, CancellationToken ct)
    {
        var (path, text) = (Path.Combine(directory, name), $"# Written by Gantry. Changes are overwritten.\n{entries}");
        if (File.Exists(path) && await File.ReadAllTextAsync(path, ct) == text)
            return;
        Directory.CreateDirectory(directory);
        await File.WriteAllTextAsync($"{path}.new", text, ct);
        File.Move($"{path}.new", path, overwrite: true);
    }

    [LoggerMessage(LogLevel.Warning, "{Warning}")]
    private partial void LogRefusedRoutes(string warning);

    [LoggerMessage(LogLevel.Warning, "Could not update the files in {Directory}, retrying: {Reason}")]
    private partial void LogFailed(string directory, string reason);
}
