using System.Net;

namespace Gantry.Worker.Networking;

/// <summary>Key of a route, unique on a node.</summary>
/// <param name="HostIp">The host address, or null for all addresses.</param>
internal readonly record struct PublishedPortKey(IPAddress? HostIp, int Port, PortProtocol Protocol);
