namespace Gantry.Worker.Session.Https;

/// <summary>How a node reaches the leader. Addresses have the form <c>https://host:port</c>.</summary>
/// <param name="Relay">The follower that passes the connections on; null if they are direct.</param>
internal sealed record LeaderRoute(string Address, string? Relay = null);
