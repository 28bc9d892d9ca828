using System.Net;
using Gantry.Worker.Session.Https;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Nodes.Platform;

/// <summary>Carries the connections between nodes, below TLS.</summary>
internal interface INodeTransport
{
    ManagerDialer Dialer { get; }

    /// <summary>Registers the services that Kestrel needs to listen on an IP address.</summary>
    void AddListenerServices(IServiceCollection services);

    /// <summary>Whether this node could listen on the address.</summary>
    bool IsFree(IPEndPoint address);
}
