using System.Net;
using Gantry.Model.Ingress;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>
/// Gives the new ports and routes of a stack their safe defaults. Those that the stack already has stay as they are. Pure.
/// See decision 0095.
/// </summary>
internal sealed class EndpointDefaults
{
    private static readonly string Loopback = $"{IPAddress.Loopback}";

    private readonly StackSpec _stack;
    private readonly List<IngressRoute> _routes;
    private readonly List<ServiceSpec> _deployed;
    private readonly ILookup<(int, string), PublishedPort> _deployedPorts;
    private readonly ILookup<string, IngressRoute> _plainRoutesByHost;

    public EndpointDefaults(Snapshot state, StackSpec stack)
    {
        _stack = stack;
        _routes = [.. stack.Services.SelectMany(service => service.Ingress)];

        // After a failed release, a service runs another version than the newest revision has.
        _deployed =
        [
            .. state.FindNewestRevision(stack.Name)?.Services ?? [],
            .. state.GetServices(stack.Name).Select(service => service.FileSpec),
        ];
        _deployedPorts = _deployed.SelectMany(service => service.GetAllPorts()).ToLookup(GetKey);
        _plainRoutesByHost = (
            from route in _deployed.SelectMany(service => service.Ingress)
            where route.Tls is null
            from host in route.Hosts.DefaultIfEmpty("*")
            select (host, route)
        ).ToLookup(served => served.host, served => served.route);
    }

    public StackSpec Apply() => _stack with { Services = [.. _stack.Services.Select(Apply)] };

    /// <summary>Lists the passwords that would travel unencrypted, because no certificate can be chosen.</summary>
    public IEnumerable<string> FindProblems() =>
        from service in _stack.Services
        from route in service.Ingress
        where GetsTls(route) && route.Hosts.Count == 0
        select $"A route of service '{service.Name}' has a password, and no host to get a certificate for. Add 'host', name a certificate with 'tls', or write 'tls: off' to send the password unencrypted.";

    /// <summary>Names each port once, in the deploy that first publishes it.</summary>
    public IEnumerable<string> ListNotes() =>
        from service in _stack.Services
        from port in ListClosedPorts(service)
        where !_deployedPorts.Contains(GetKey(port))
        select $"Port {port.Target} of {_stack.Name}_{service.Name} belongs to a database or a message broker, so it listens only on {Loopback}. To open it to everyone, write 0.0.0.0:{(port.Published == 0 ? "" : port.Published)}:{port.Target}.";

    /// <summary>Lists the fixed ports that the stack does not have yet, and that a program of a node may therefore hold.</summary>
    public IEnumerable<PublishedPort> ListNewPorts() =>
        from service in _stack.Services
        where
            !_deployed.Exists(deployed =>
                deployed.Name == service.Name && deployed.Container.Namespaces?.Network == "host"
            )
        from port in Apply(service).GetAllPorts()
        where port.Published != 0 && !IsPublished(port)
        select port;

    private static (int, string) GetKey(PublishedPort port) => (port.Published, port.Protocol);

    private bool IsPublished(PublishedPort port) =>
        _deployedPorts[GetKey(port)].Any(old => PublishedPort.SharesAddress(old.HostIp, port.HostIp));

    private ServiceSpec Apply(ServiceSpec service)
    {
        var closed = ListClosedPorts(service).ToHashSet();
        return service with
        {
            Ports = [.. service.Ports.Select(Close)],
            Container = service.Container with { HostPorts = [.. service.Container.HostPorts.Select(Close)] },
            Ingress = [.. service.Ingress.Select(Apply)],
        };

        PublishedPort Close(PublishedPort port) => closed.Contains(port) ? port with { HostIp = Loopback } : port;
    }

    private IEnumerable<PublishedPort> ListClosedPorts(ServiceSpec service) =>
        ExposureConditions
            .ListOpenDatabasePorts(service)
            .Where(port =>
                !_deployedPorts[GetKey(port)]
                    .Any(old => old.Target == port.Target && PublishedPort.IsEveryAddress(old.HostIp))
            );

    private IngressRoute Apply(IngressRoute route)
    {
        if (!GetsTls(route))
            return route;
        var issuer = route.HasOnlyPublicHosts() ? IngressTlsKeywords.Auto : IngressTlsKeywords.Internal;
        return route with { Tls = ExposureConditions.FindOwnTls(route, _routes) ?? issuer, IsTlsDefault = true };
    }

    // A new path of a plain host stays plain too. A new password does not.
    private bool GetsTls(IngressRoute route) =>
        ExposureConditions.NeedsTls(route, _routes)
        && !route
            .Hosts.DefaultIfEmpty("*")
            .SelectMany(host => _plainRoutesByHost[host])
            .Any(old => old.NeedsPassword() || !route.NeedsPassword());
}
