using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Users;
using static Gantry.Web.Actions.CommandLine;

namespace Gantry.Web.Actions.Catalog;

/// <summary>The changes of routes, certificates and networks.</summary>
public static class NetworkActions
{
    public static UserAction SwitchPause(IngressRouteItem route)
    {
        var (verb, api) = route.IsPaused ? ("Resume", IngressApi.Resume) : ("Pause", IngressApi.Pause);
        return new(verb, $"{verb} {route.Route}", $"gantry ingress {verb.ToLowerInvariant()} {route.Service}", () =>
            api.Bind(route.Service)
        )
        {
            Stack = route.Stack,
        };
    }

    /// <param name="existing">Null creates the route.</param>
    public static UserAction SaveRoute(IngressRouteItem? existing, string service, IngressRouteRequest route) =>
        new(
            "Save route",
            $"Save route {route.Route}",
            $"gantry ingress {(existing is null ? "create" : "update")} {route.Route:ROUTE}{Option("--service", existing is null ? service is "" ? "SERVICE" : service : null)}{Option("--port", $"{route.Port}")}{Option("--tls", route.Tls)}",
            () => (existing is null ? IngressApi.CreateRoute : IngressApi.UpdateRoute).Bind(service, route)
        )
        {
            Stack = existing?.Stack,
        };

    public static UserAction RemoveRoute(IngressRouteItem route) =>
        new("Remove", $"Remove {route.Route}", $"gantry ingress rm {route.Route}", () =>
            IngressApi.RemoveRoute.Bind(route.Service, new(route.Route))
        )
        {
            Stack = route.Stack,
        };

    public static UserAction StoreCertificate(string name, string chain, string key, bool isNew) =>
        new(
            "Save",
            $"Store certificate {name}",
            $"gantry certificate {(isNew ? "create" : "update")} {name:NAME} --cert FILE --key FILE",
            () => IngressApi.PutCertificate.Bind(name, new(chain, key)).Expect(isNew)
        )
        {
            Needs = Role.Admin,
        };

    public static UserAction RemoveCertificate(string name) =>
        new("Remove", $"Remove {name}", $"gantry certificate rm {name}", () => IngressApi.RemoveCertificate.Bind(name))
        {
            Needs = Role.Admin,
        };

    public static UserAction CreateNetwork(string name) =>
        new("Create", $"Create network {name}", $"gantry network create {name:NAME}", () =>
            NetworkApi.Create.Bind(new(name))
        )
        {
            Needs = Role.Operator,
        };

    public static UserAction RemoveNetwork(string name) =>
        new("Remove", $"Remove {name}", $"gantry network rm {name}", () => NetworkApi.Remove.Bind(name))
        {
            Needs = Role.Operator,
        };
}
