using System.CommandLine;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Output;

namespace Gantry.Commands;

/// <summary><c>gantry stats</c>, as in docker, but for services.</summary>
internal static class StatsCommand
{
    // The server has new values every ten seconds.
    private static readonly TimeSpan RefreshEvery = TimeSpan.FromSeconds(5);

    public static Command Create(SharedArguments parts)
    {
        var one = parts.Service();
        var services = new Argument<string[]>(one.Name) { Description = "Only show these services (default: all running services)", Arity = ArgumentArity.ZeroOrMore };
        services.CompletionSources.AddRange(one.CompletionSources);
        var noStream = new Option<bool>("--no-stream") { Description = "Print the current values once and exit" };
        return new Command("stats", "Show the resource usage of services, live and over the last hour").With(services, noStream).Shows(parts, canTruncate: false)
            .Does(parts, async (session, ct) =>
            {
                var names = session.Get(services);
                var named = new HashSet<string>();
                var code = await PerObjectCommandRunner.DoAsync(session, names, async name =>
                {
                    named.Add((await session.Api.GetAsync(ApiPathBuilder.Of("services", name), ApiJsonContext.Default.ServiceItem, ct)).Id.ToString());
                    return ExitCode.Ok;
                }, ct);
                if (names.Length > 0 && named.Count == 0)
                    return code;
                return await PollingListPrinter.RunAsync(
                    session,
                    ServiceUsageTableDefinition.Create() with { Scope = names.Length > 0 ? usage => named.Contains(usage.Id.ToString()) : usage => usage.Latest is not null },
                    session.Get(noStream) ? null : RefreshEvery,
                    stop => session.Api.GetAsync(ApiPathBuilder.Of("usage", "services"), ApiJsonContext.Default.ListResponseServiceResourceUsage, stop),
                    _ => code,
                    ct);
            });
    }
}

internal static class ServiceUsageTableDefinition
{
    public static TableDefinition<ServiceResourceUsage> Create() => new(
        ApiJsonContext.Default.ServiceResourceUsage,
        usage => usage.Id.ToString(),
        usage => usage.Service,
        [
            new("SERVICE", (usage, _) => usage.Service),
            new("TASKS", (usage, _) => $"{usage.Tasks}"),
            new("CPU", (usage, _) => usage.Latest is { } latest ? $"{latest.CpuCores:0.0%}" : "-"),
            new("MEMORY", (usage, _) => usage.Latest is { } latest ? ByteSizeFormatter.Text(latest.MemoryBytes) : "-"),
            new("NET IO", (usage, _) => usage.Latest is { } latest ? ResourceUsageCellFormatter.Of(latest.ReceivedBytesPerSecond, latest.SentBytesPerSecond) : "-"),
            new("DISK IO", (usage, _) => usage.Latest is { } latest ? ResourceUsageCellFormatter.Of(latest.ReadBytesPerSecond, latest.WrittenBytesPerSecond) : "-"),
            new("CPU LAST HOUR", (usage, _) => ResourceUsageCellFormatter.Trend(usage.CpuLastHour)),
        ],
        new Dictionary<string, FilterKeyDefinition<ServiceResourceUsage>>
        {
            ["id"] = new(usage => [usage.Id.ToString()], FilterMatchMode.Beginning),
            ["name"] = new(usage => [usage.Service], FilterMatchMode.Part),
        });
}

/// <summary>Usage over time in a table's cell.</summary>
internal static class ResourceUsageCellFormatter
{
    /// <summary>What came in and what went out: <c>1.2MiB/s / 512B/s</c>.</summary>
    public static string Of(double inPerSecond, double outPerSecond) => $"{ByteSizeFormatter.Text((long)inPerSecond)}/s / {ByteSizeFormatter.Text((long)outPerSecond)}/s";

    /// <summary>As high as its highest value, but below a tenth of a core it would only show noise.</summary>
    public static string Trend(IReadOnlyList<double?> cores) => Sparkline.Text(cores, least: 0.1);
}

/// <summary><c>gantry top</c></summary>
internal static class TopCommand
{
    private static readonly TimeSpan RefreshEvery = TimeSpan.FromSeconds(2);

    public static Command Create(SharedArguments parts)
    {
        var stack = SharedArguments.Optional(parts.Stack(), "Only show tasks of this stack");
        var service = parts.OfService("Only show tasks of this service");
        return new Command("top", "Show the resource usage of tasks").With(stack, service).Shows(parts, canWatch: true)
            .Does(parts, (session, ct) => PollingListPrinter.RunAsync(
                session,
                TaskUsageTableDefinition.Create(),
                session.Get(session.Common.Watch) ? RefreshEvery : null,
                stop => session.Api.GetAsync(
                    ApiPathBuilder.With(ApiPathBuilder.Of("usage", "tasks"), ("stack", session.Get(stack)), ("service", session.Get(service))), ApiJsonContext.Default.ListResponseTaskResourceUsage, stop),
                usage => PrintMissing(session.Printer, usage),
                ct));
    }

    /// <returns>The exit code.</returns>
    private static int PrintMissing(Printer printer, ListResponse<TaskResourceUsage> usage)
    {
        foreach (var part in usage.Missing ?? [])
            printer.Error(new CliException(ExitCode.Error, $"Cannot show the resource usage of the tasks on {part.Node}: {part.Reason}"));
        return (usage.Missing, usage.Items) switch
        {
            (null or [], _) => ExitCode.Ok,
            (_, []) => ExitCode.Error,
            _ => ExitCode.Partial,
        };
    }
}

internal static class TaskUsageTableDefinition
{
    public static TableDefinition<TaskResourceUsage> Create() => new(
        ApiJsonContext.Default.TaskResourceUsage,
        usage => usage.Task,
        usage => usage.Task,
        [
            new("TASK", (usage, _) => usage.Task),
            new("NODE", (usage, _) => usage.Node),
            new("CPU", (usage, _) => $"{usage.CpuShare:0.0%}"),
            new("MEMORY", (usage, _) => ByteSizeFormatter.Text(usage.MemoryBytes)),
            new("LIMIT", (usage, _) => usage.MemoryLimitBytes == 0 ? "-" : ByteSizeFormatter.Text(usage.MemoryLimitBytes)),
            new("MEMORY %", MemoryShare),
            new("PIDS", (usage, _) => $"{usage.Pids}"),
            new("NET IO", (usage, _) => usage.Io is { } io ? ResourceUsageCellFormatter.Of(io.ReceivedBytesPerSecond, io.SentBytesPerSecond) : "-"),
            new("DISK IO", (usage, _) => usage.Io is { } io ? ResourceUsageCellFormatter.Of(io.ReadBytesPerSecond, io.WrittenBytesPerSecond) : "-"),
        ],
        new Dictionary<string, FilterKeyDefinition<TaskResourceUsage>>
        {
            ["task"] = new(usage => [usage.Task]),
            ["node"] = new(usage => [usage.Node]),
        });

    private static string MemoryShare(TaskResourceUsage usage, TableCellContext<TaskResourceUsage> cell) =>
        usage.MemoryLimitBytes == 0 ? "-" : $"{(double)usage.MemoryBytes / usage.MemoryLimitBytes:0.0%}";
}
