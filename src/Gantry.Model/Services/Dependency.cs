namespace Gantry.Model.Services;

/// <summary>Another service of the stack that must reach a condition before this one starts.</summary>
/// <param name="Required">False: only waited for if that service exists.</param>
public sealed record Dependency(
    string Service,
    DependencyCondition Condition = DependencyCondition.Started,
    bool Required = true
)
{
    /// <summary>Restart this service whenever the other one's containers are replaced.</summary>
    public bool Restart { get; init; }
}

/// <summary>An alias that one service uses for another, on the networks that both are connected to.</summary>
/// <param name="Service">A service of the same stack.</param>
public sealed record ServiceLink(string Service, string Alias);
