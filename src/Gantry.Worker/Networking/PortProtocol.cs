namespace Gantry.Worker.Networking;

/// <summary>The transport protocol of a port.</summary>
internal enum PortProtocol
{
    Tcp,
    Udp,
    Sctp,
}
