namespace Gantry.Model.Settings;

/// <summary>
/// Where round robin continues, for all services. It is not one of the <see cref="ClusterSettings"/>, because a change of
/// those reconciles every service.
/// </summary>
/// <param name="Node">The name of the node that had the last turn.</param>
public sealed record RoundRobinCursor(string Node)
{
    public const string Name = "cluster";
}
