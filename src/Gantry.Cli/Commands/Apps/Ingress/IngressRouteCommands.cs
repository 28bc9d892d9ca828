using System.CommandLine;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Ingress;

/// <summary><c>gantry ingress create</c>, <c>update</c> and <c>rm</c>, for services without a compose file.</summary>
internal static class IngressRouteCommands
{
    public static Command CreateCreate(SharedArguments shared)
    {
        var service = new Option<string>("--service")
        {
            Description = "Service that gets the requests",
            HelpName = "SERVICE",
            Required = true,
        };
        return WithSettings(
            new Command("create", "Route a host and path to a service of 'gantry service create'").With(service),
            shared,
            (context, request, ct) =>
                SubmitAsync(context, context.Get(service) ?? "", IngressApi.CreateRoute, request, ct)
        );
    }

    public static Command CreateUpdate(SharedArguments shared) =>
        WithSettings(
            new Command("update", "Change a route of a service that has no compose file"),
            shared,
            (context, request, ct) =>
                request == new IngressRouteRequest(request.Route)
                    ? throw CliException.CreateUsageError("No changes given.", "Use --port, --tls or --strip-prefix.")
                    : ChangeAsync(context, IngressApi.UpdateRoute, request, ct)
        );

    public static Command CreateRm(SharedArguments shared)
    {
        var route = CreateRouteArgument();
        return new Command("rm", "Remove a route from a service that has no compose file") { Aliases = { "remove" } }
            .With(route)
            .WithChangeOptions(shared)
            .WithAction(shared, (context, ct) =>
                ChangeAsync(context, IngressApi.RemoveRoute, new(context.Get(route)), ct)
            );
    }

    private static Argument<string> CreateRouteArgument() =>
        new("ROUTE")
        {
            Description = "Host with an optional path, for example shop.example.com/api. The host * is every host",
        };

    private static Command WithSettings(
        Command command,
        SharedArguments shared,
        Func<CommandContext, IngressRouteRequest, CancellationToken, Task<int>> run
    )
    {
        var route = CreateRouteArgument();
        var port = new Option<int?>("--port") { Description = "Port in the container", HelpName = "PORT" };
        var tls = new Option<string?>("--tls")
        {
            Description = "auto, internal, off, or the name of a stored certificate",
            HelpName = "WHICH",
        };
        var strip = new Option<bool?>("--strip-prefix") { Description = "Remove the path of the route from requests" };
        return command
            .With(route, port, tls, strip)
            .WithChangeOptions(shared)
            .WithAction(shared, (context, ct) =>
                run(context, new(context.Get(route), context.Get(port), context.Get(tls), context.Get(strip)), ct)
            );
    }

    private static async Task<int> ChangeAsync(
        CommandContext context,
        ApiRoute<IngressRouteRequest, StackChangeResponse> edit,
        IngressRouteRequest request,
        CancellationToken ct
    )
    {
        var routes = await context.Api.CallAsync(IngressApi.ListRoutes, ct);
        var found = routes.Items.FirstOrDefault(item => item.Route.TrimEnd('/') == request.Route.TrimEnd('/'))
            ?? throw new CliException(
                ExitCode.NotFound,
                $"Route '{request.Route}' not found.",
                "List routes with 'gantry ingress routes'."
            );
        return await SubmitAsync(context, found.Service, edit, request, ct);
    }

    private static Task<int> SubmitAsync(
        CommandContext context,
        string service,
        ApiRoute<IngressRouteRequest, StackChangeResponse> edit,
        IngressRouteRequest request,
        CancellationToken ct
    ) => new ChangeSubmitter(context).RunAsync(edit.Bind(service, request), ct);
}
