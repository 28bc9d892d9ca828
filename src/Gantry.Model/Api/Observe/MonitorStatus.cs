namespace Gantry.Model.Api;

/// <summary>Whether the monitor stack works, and what its Prometheus needs to reach the API.</summary>
/// <param name="Parts">Empty if the stack is not deployed.</param>
/// <param name="Managers">The URLs of the managers.</param>
/// <param name="CaCertificate">The certificates of the cluster CA, as PEM.</param>
public sealed record MonitorStatus(
    IReadOnlyList<MonitorPart> Parts,
    IReadOnlyList<string> Managers,
    string CaCertificate
)
{
    public const string Stack = "monitor";

    /// <summary>The user with whose token Prometheus reads the API.</summary>
    public const string User = "gantry-monitor";
}

/// <summary>A service of the monitor stack, or something that its Prometheus scrapes.</summary>
/// <param name="Detail">What was observed, for display. For a part that does not work, also what to do.</param>
public sealed record MonitorPart(string Name, bool IsWorking, string Detail);
