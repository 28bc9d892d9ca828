namespace Gantry.Model.Services;

/// <summary>The names of strategies in files and on the command line.</summary>
public static class SchedulingStrategyNames
{
    public static IReadOnlyDictionary<string, SchedulingStrategy> All { get; } =
        new Dictionary<string, SchedulingStrategy>
        {
            ["spread"] = SchedulingStrategy.Spread,
            ["binpack"] = SchedulingStrategy.Binpack,
            ["roundrobin"] = SchedulingStrategy.RoundRobin,
            ["epvm"] = SchedulingStrategy.Epvm,
        };
}
