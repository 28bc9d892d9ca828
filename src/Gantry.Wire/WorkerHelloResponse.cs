namespace Gantry.Wire;

/// <summary>The manager's response when a worker starts a session.</summary>
/// <param name="Version">The protocol version that both sides use from now on.</param>
/// <param name="ClusterId">Set as a label on every engine object.</param>
public sealed record WorkerHelloResponse(int Version, string ClusterId, string NodeName, long Term)
{
    /// <summary>The heartbeat interval; zero for the default.</summary>
    public TimeSpan HeartbeatEvery { get; init; }

    /// <summary>Whether the node was promoted, and is to send a <see cref="Model.Managers.ManagerJoinRequest"/>.</summary>
    public bool IsPromoted { get; init; }

    /// <summary>Addresses of the managers, <c>https://host:port</c>; empty in-process.</summary>
    public IReadOnlyList<string> Managers
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>PEM of every CA that may have signed manager certificates; empty in-process.</summary>
    public string Authorities
    {
        get;
        init => field = value ?? "";
    } = "";
}
