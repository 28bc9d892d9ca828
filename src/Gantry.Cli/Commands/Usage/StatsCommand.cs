using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;

namespace Gantry.Cli.Commands.Usage;

/// <summary><c>gantry stats</c>, as in docker, but for services.</summary>
internal static class StatsCommand
{
    // The server has new values every ten seconds.
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(5);

    public static Command Create(SharedArguments shared)
    {
        var one = shared.CreateServiceArgument();
        var command = new Command("stats", "Show the resource usage of services, live and over the last hour");
        var services = command.Declare(
            new Argument<string[]>(one.Name)
            {
                Description = "Only show these services (default: all running services)",
                Arity = ArgumentArity.ZeroOrMore,
            }
        );
        var noStream = command.AddFlag("--no-stream", "Print the current values once and exit");
        services.CompletionSources.AddRange(one.CompletionSources);
        return command
            .WithListOptions(shared, canTruncate: false)
            .WithAction(shared, async (context, ct) =>
            {
                var names = context.Get(services);
                var named = new HashSet<string>();
                var code = await PerObjectCommandRunner.RunAsync(
                    context,
                    names,
                    async name =>
                    {
                        named.Add((await context.Api.CallAsync(ServiceApi.Get.Bind(name), ct)).Id.ToString());
                        return ExitCode.Ok;
                    },
                    ct
                );
                if (names.Length > 0 && named.Count == 0)
                    return code;
                return await PollingListPrinter.RunAsync(
                    context,
                    ServiceUsageTableDefinition.Create() with
                    {
                        Scope =
                            names.Length > 0
                                ? usage => named.Contains(usage.Id.ToString())
                                : usage => usage.Latest is not null,
                    },
                    context.Get(noStream) ? null : RefreshInterval,
                    stop => context.Api.CallAsync(MonitorApi.ListServiceUsage, stop),
                    _ => code,
                    ct
                );
            });
    }
}
