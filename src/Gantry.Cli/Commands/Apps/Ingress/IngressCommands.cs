using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Nodes;

namespace Gantry.Cli.Commands.Apps.Ingress;

/// <summary><c>gantry ingress …</c></summary>
internal static class IngressCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("ingress", "Manage the ingress, which routes external HTTP requests to services").With(
            CreateLs(shared),
            CreateRoutes(shared),
            IngressRouteCommands.CreateCreate(shared),
            IngressRouteCommands.CreateUpdate(shared),
            IngressRouteCommands.CreateRm(shared),
            CreatePause(
                shared,
                "pause",
                IngressApi.Pause,
                "Pause the ingress of one or more services, for example during a migration. Requests wait up to 30 s for 'resume', then fail with status 503"
            ),
            CreatePause(
                shared,
                "resume",
                IngressApi.Resume,
                "Forward requests to one or more services again, after 'gantry ingress pause'"
            ),
            new Command("export", "Export the routes for another reverse proxy").With(CreateCaddyfile(shared))
        );

    private static Command CreateLs(SharedArguments shared) =>
        SharedArguments
            .CreateListCommand("Show the status of the ingress proxy on each node")
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) => context.ListAsync(NodeApi.List, DefineNodeTable, ct));

    private static TableDefinition<NodeItem> DefineNodeTable() =>
        new(
            ApiJsonContext.Default.NodeItem,
            node => node.Id.ToString(),
            node => node.Name,
            [
                new("NODE", (node, _) => node.Name),
                new("ADDRESS", (node, _) => node.Address),
                new("INGRESS", (node, cell) => node.Labels.GetValueOrDefault("gantry.ingress") == "false" ? "off"
                    : node.State is not (NodeState.Ready or NodeState.EngineDown) ? "unknown"
                    : node.IngressProblem is { } problem ? cell.Truncate(problem, 100)
                    : "ready"),
            ],
            new Dictionary<string, FilterKeyDefinition<NodeItem>>
            {
                ["node"] = new(node => [node.Name]),
                ["label"] = new(node => LabelFormatter.GetFilterValues(node.Labels)),
            }
        );

    private static Command CreateRoutes(SharedArguments shared) =>
        new Command("routes", "List the hosts and paths of the ingress, with the services that receive their requests")
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) => context.ListAsync(IngressApi.ListRoutes, DefineRouteTable, ct));

    private static string DescribeState(IngressRouteItem route) =>
        route switch
        {
            { IsPaused: true } => "paused",
            { Options.Maintenance: not null } => "maintenance",
            { Backends: [] } => "no ready task",
            { Requests.ErrorRate: >= 0.5 } => "failing",
            _ => "answering",
        };

    private static TableDefinition<IngressRouteItem> DefineRouteTable() =>
        new(
            ApiJsonContext.Default.IngressRouteItem,
            route => route.Route,
            route => route.Route,
            [
                new("ROUTE", (route, _) => route.Route),
                new("SERVICE", (route, _) => route.Service),
                new("PORT", (route, _) => $"{route.Options.Port}"),
                new("TLS", (route, _) => route.Options.Tls ?? ""),
                new("READY", (route, _) => $"{route.Backends.Count}"),
                new("STATE", (route, _) => DescribeState(route)),
                new("REQ/S", (route, _) => route.Requests?.FormatRate() ?? "-"),
                new("ERRORS", (route, _) => route.Requests?.FormatErrors() ?? "-"),
                new("P50 / P95", (route, _) => route.Requests?.FormatLatency() ?? "-"),
            ],
            new Dictionary<string, FilterKeyDefinition<IngressRouteItem>>
            {
                ["label"] = new(route => LabelFormatter.GetFilterValues(route.Labels)),
                ["service"] = new(route => [route.Service]),
            }
        );

    private static Command CreatePause(
        SharedArguments shared,
        string verb,
        ApiRoute<ServiceItem> route,
        string description
    )
    {
        var services = SharedArguments.ToVariadic(shared.CreateServiceArgument());
        return new Command(verb, description)
            .With(services, shared.Common.DryRun)
            .WithAction(shared, (context, ct) => PerObjectCommandRunner.RunAsync(
                    context,
                    context.Get(services),
                    async name =>
                    {
                        var service = await ChangeEffects.SendAsync(context, route.Bind(name), ct);
                        context.Printer.WriteLine(
                            context.IsDryRun ? $"Would {verb} {service.FullName}." : service.FullName
                        );
                        return ExitCode.Ok;
                    },
                    ct
                ));
    }

    private static Command CreateCaddyfile(SharedArguments shared) =>
        new Command(
            "caddyfile",
            "Print a Caddyfile that routes requests to the tasks that are currently ready"
        ).WithAction(shared, async (context, ct) =>
        {
            var routes = await context.Api.CallAsync(IngressApi.ListRoutes, ct);
            foreach (var line in CaddyfileWriter.Write(routes.Items).TrimEnd().Split('\n'))
                context.Printer.WriteLine(TerminalTextSanitizer.Sanitize(line));
            if (CaddyfileWriter.DescribeRefusedRoutes(routes.Items) is { } warning)
                context.Printer.WriteWarning(warning);
            return ExitCode.Ok;
        });
}
