using System.Text.Json.Nodes;
using Gantry.Compose;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ingress;

namespace Gantry.Manager.Features.Apps.Standalone;

/// <summary>Edits one route in a generated compose file. Such a route has one host and one path.</summary>
internal sealed class IngressRouteEditor
{
    private readonly JsonArray _routes;
    private readonly IngressRouteRequest _request;
    private readonly string _host;
    private readonly string _path;

    public IngressRouteEditor(SingleServiceFile file, IngressRouteRequest request)
    {
        var parts = request.Route.Split('/', 2);
        (_routes, _request) = (file.GetList("x-gantry.ingress"), request);
        (_host, _path) = (parts[0].ToLowerInvariant(), $"/{parts.ElementAtOrDefault(1)}");
    }

    public void Create()
    {
        if (Find() is not null)
            throw ApiProblemFactory.CreateConflict(
                $"Route {_request.Route} already exists. Change it with 'gantry ingress update'."
            );
        var route = new JsonObject();
        if (_host != "*")
            route["hosts"] = new JsonArray(SingleServiceFile.Quote(_host));
        if (_path != "/")
            route["paths"] = new JsonArray(SingleServiceFile.Quote(_path));
        _routes.Add((JsonNode)route);
        Apply(route);
    }

    public void Update() => Apply(Get());

    public void Remove()
    {
        if (_request != new IngressRouteRequest(_request.Route))
            throw ApiProblemFactory.CreateInvalidRequest("To remove a route, send only the field 'route'.");
        _routes.Remove(Get());
    }

    private void Apply(JsonNode route)
    {
        if (_request.Port is { } port)
            route["port"] = port;
        if (_request.Tls is { } tls)
            route["tls"] = SingleServiceFile.Quote(tls);
        if (_request.StripPrefix is { } strips)
            route["strip_prefix"] = strips;
    }

    private JsonNode Get() =>
        Find()
        ?? throw ApiProblemFactory.CreateNotFound(
            $"The service has no route {_request.Route}. See 'gantry ingress routes'."
        );

    private JsonNode? Find() =>
        _routes.FirstOrDefault(route =>
            $"{route?["hosts"]?[0] ?? "*"}" == _host
            && IngressRoute.ToPrefix($"{route?["paths"]?[0]}") == IngressRoute.ToPrefix(_path)
        );
}
