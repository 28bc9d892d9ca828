using Gantry.Model.Ingress;
using Gantry.Model.Tasks;

namespace Gantry.Orchestration.Reconcile.Rollouts;

/// <summary>Says why the ingress cannot reach a task. Pure.</summary>
internal static class ClosedPortFormatter
{
    /// <returns>Null if the task listens on the ports of these routes, or has not reported its ports.</returns>
    public static string? Describe(ServiceTask task, IEnumerable<IngressRoute> routes)
    {
        if (task.Observed.Ports is not { } ports)
            return null;
        var closed = routes.FirstOrDefault(route => route.NeedsTasks() && !ports.IsListening(route.Port));
        return closed is null ? null : Describe(ports, closed);
    }

    private static string Describe(TaskPorts ports, IngressRoute route)
    {
        var name = route.Claims.First().TrimEnd('/');
        var others = ports.Listening.Count > 0 ? $". It listens on {FormatPorts(ports.Listening)}" : "";
        if (ports.Resolve(route.Port) is not { } port)
        {
            var exposed = ports.Exposed.Count > 0 ? FormatPorts(ports.Exposed) : "no port";
            return $"the route {name} needs a 'port', because the image exposes {exposed}{others}";
        }

        return ports.LoopbackOnly.Contains(port)
            ? $"it listens on port {port} only for localhost, so the route {name} cannot reach it. Let the program listen on 0.0.0.0"
            : $"it does not listen on port {port}, which the route {name} leads to{others}";
    }

    private static string FormatPorts(IReadOnlyList<int> ports) =>
        $"{(ports.Count == 1 ? "port" : "ports")} {string.Join(", ", ports)}";
}
