using Gantry.Tests.Cluster.Simulation;
using Gantry.Tests.Testing;

namespace Gantry.Tests.Cluster.Faults;

/// <summary>Random commands and faults, checked against what the engines run. CONTRIBUTING.md says how to use it.</summary>
[Collection(nameof(InProcess))]
[Trait(Needs.Name, Needs.Root)]
public sealed class SimulationTests
{
    /// <summary><c>GANTRY_SEEDS</c> has the first seed, their number, and optionally the distance between them.</summary>
    public static TheoryData<int> Seeds =>
        Array.ConvertAll((Environment.GetEnvironmentVariable("GANTRY_SEEDS") ?? "1 4").Split(' '), int.Parse)
            is [var first, var count, .. var rest]
            ? [.. Enumerable.Range(0, count).Select(index => first + (index * rest.FirstOrDefault(1)))]
            : [];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task The_steps_of_a_seed_break_no_rule(int seed)
    {
        var (managers, steps) = (seed % 2 == 0 ? 3 : 1, Step.Generate(seed));
        if (await SimulationRun.FindViolationAsync(managers, steps) is not { } violation)
            return;
        if (Environment.GetEnvironmentVariable("GANTRY_SHRINK") != "0")
            steps = await ShrinkAsync(managers, steps, violation.Split(':')[0]);
        Assert.Fail($"Seed {seed}: {violation}\n[InlineData({managers}, \"{string.Join(", ", steps)}\")]");
    }

    [Theory]
    [InlineData(1, "Blackout 0 0 0")]
    [InlineData(1, "SetBack 0 0 0, Clone 1 0 0, StopContainer 0 1 0")]
    [InlineData(1, "LoseRegistry 0 1 0, BootAlone 0 0 0")]
    [InlineData(1, "CrashOnFullDisk 3 4 0")]
    [InlineData(1, "FillDisk 1 0 0, Deploy 0 2 30, Heal 1 0 30, BootAlone 0 0 0")]
    [InlineData(1, "PowerOff 1 0 0")]
    [InlineData(1, "Unplug 4 0 0")]
    [InlineData(3, "Scale 0 0 30, BackUp 0 0 30, FailOver 0 0 10")]
    public async Task Fixed_lists_of_steps_break_no_rule(int managers, string steps) =>
        Assert.Null(await SimulationRun.FindViolationAsync(managers, Step.ParseList(steps)));

    /// <summary>Leaves out ever smaller parts, as long as the same property fails (source: Zeller, delta debugging).</summary>
    private static async Task<List<Step>> ShrinkAsync(int managers, List<Step> steps, string property)
    {
        for (var size = steps.Count / 2; size > 0; size /= 2)
        {
            for (var start = steps.Count - size; start >= 0; start -= size)
            {
                List<Step> rest = [.. steps[..start], .. steps[(start + size)..]];
                if ((await SimulationRun.FindViolationAsync(managers, rest))?.Split(':')[0] == property)
                    steps = rest;
            }
        }

        return steps;
    }
}
