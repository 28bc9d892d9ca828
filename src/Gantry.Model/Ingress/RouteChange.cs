namespace Gantry.Model.Ingress;

/// <summary>A change of a service's routes whose ports have not been seen listening yet. See decision 0082.</summary>
/// <param name="At">When the routes last changed.</param>
public sealed record RouteChange(DateTimeOffset At)
{
    /// <summary>The routes from before. They serve until the new ones can.</summary>
    public IReadOnlyList<IngressRoute> Previous
    {
        get;
        init => field = value ?? [];
    } = [];
}
