using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Stacks;

/// <summary>Finds the usual ports of databases that a stack publishes on every address. Pure.</summary>
internal static class OpenDatabasePortFinder
{
    public static IEnumerable<string> FindWarnings(StackSpec stack) =>
        from service in stack.Services
        from port in service
            .GetAllPorts()
            .Where(port => PublishedPort.IsEveryAddress(port.HostIp))
            .DistinctBy(port => port.Target)
        where DatabasePorts.FindName(port.Target) is not null
        select $"{stack.Name}_{service.Name} opens port {port.Target} of {DatabasePorts.FindName(port.Target)} to everyone who reaches a node, and ufw does not guard it. Other services need no published port. Publish it on 127.0.0.1, or use: gantry port-forward {stack.Name}_{service.Name} {port.Target}";
}
