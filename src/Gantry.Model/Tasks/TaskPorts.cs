namespace Gantry.Model.Tasks;

/// <summary>The TCP ports of a task's container, each list in ascending order.</summary>
public sealed record TaskPorts
{
    /// <summary>The ports on which it has listened for connections from outside.</summary>
    public IReadOnlyList<int> Listening
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The ports on which it listens only for connections from itself.</summary>
    public IReadOnlyList<int> LoopbackOnly
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The ports that its image or its service exposes.</summary>
    public IReadOnlyList<int> Exposed
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <param name="routePort">See <see cref="Ingress.IngressRoute.Port"/>.</param>
    /// <returns>Null if the route names no port, and the container exposes none or several.</returns>
    public int? Resolve(int routePort)
    {
        if (routePort > 0)
            return routePort;
        return Exposed is [var only] ? only : null;
    }

    /// <inheritdoc cref="Resolve" path="/param"/>
    public bool IsListening(int routePort) => Resolve(routePort) is { } port && Listening.Contains(port);

    public bool Equals(TaskPorts? other) =>
        other is not null
        && Listening.SequenceEqual(other.Listening)
        && LoopbackOnly.SequenceEqual(other.LoopbackOnly)
        && Exposed.SequenceEqual(other.Exposed);

    public override int GetHashCode() => HashCode.Combine(Listening.Count, LoopbackOnly.Count, Exposed.Count);
}
