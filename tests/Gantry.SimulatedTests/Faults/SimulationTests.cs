using Gantry.Testing;

namespace Gantry.SimulatedTests.Faults;

/// <summary>Random commands and faults, checked against what the engines run. CONTRIBUTING.md says how to use it.</summary>
[Trait(Needs.Name, Needs.Root)]
[Trait(Tier.Name, Tier.System)]
public sealed class SimulationTests
{
    public static TheoryData<int> GetSeeds(string fallback) => [.. Seeds.FromEnvironment(fallback)];

    [Theory]
    [MemberData(nameof(GetSeeds), "1 4")]
    public async Task The_steps_of_a_seed_break_no_rule(int seed)
    {
        var (managers, steps) = (seed % 2 == 0 ? 3 : 1, Step.Generate(seed));
        if (await SimulationRun.FindViolationAsync(managers, steps) is not { } violation)
            return;
        steps = await ShrinkAsync(steps, violation, rest => SimulationRun.FindViolationAsync(managers, rest));
        Assert.Fail($"Seed {seed}: {violation}\n[InlineData({managers}, \"{string.Join(", ", steps)}\")]");
    }

    [Theory]
    [InlineData(1, "Blackout 0 0 0")]
    [InlineData(1, "SetBack 0 0 0, Clone 1 0 0, StopContainer 0 1 0")]
    [InlineData(1, "LoseRegistry 0 1 0, BootAlone 0 0 0")]
    [InlineData(1, "CrashOnFullDisk 3 4 0")]
    [InlineData(1, "FillDisk 1 0 0, Deploy 0 2 30, Heal 1 0 30, BootAlone 0 0 0")]
    [InlineData(1, "FillDisk 1 0 1, Promote 2 0 2")]
    [InlineData(1, "PowerOff 1 0 0")]
    [InlineData(1, "Unplug 4 0 0")]
    [InlineData(3, "Scale 0 0 30, BackUp 0 0 30, FailOver 0 0 10")]
    public async Task Fixed_lists_of_steps_break_no_rule(int managers, string steps) =>
        Assert.Null(await SimulationRun.FindViolationAsync(managers, Step.ParseList(steps)));

    [Theory]
    [MemberData(nameof(GetSeeds), "1 1")]
    public async Task The_operator_steps_of_a_seed_break_no_rule(int seed)
    {
        var steps = OperatorRun.Generate(seed);
        if (await OperatorRun.FindViolationAsync(steps) is { } violation)
            Assert.Fail(
                $"Seed {seed}: {violation}\n{string.Join(", ", await ShrinkAsync(steps, violation, OperatorRun.FindViolationAsync))}"
            );
    }

    [Theory]
    [MemberData(nameof(GetSeeds), "1 2")]
    public async Task The_preview_steps_of_a_seed_break_no_rule(int seed)
    {
        var (managers, steps) = (seed % 2 == 0 ? 3 : 1, PreviewRun.Generate(seed));
        if (await PreviewRun.FindViolationAsync(managers, steps) is not { } violation)
            return;

        steps = await ShrinkAsync(steps, violation, rest => PreviewRun.FindViolationAsync(managers, rest));
        Assert.Fail($"Seed {seed}: {violation}\n[InlineData({managers}, \"{string.Join(", ", steps)}\")]");
    }

    [Theory]
    [MemberData(nameof(GetSeeds), "1 2")]
    public async Task The_storage_steps_of_a_seed_break_no_rule(int seed)
    {
        var steps = StorageStep.Generate(seed);
        if (await StorageRun.FindViolationAsync(steps) is not { } violation)
            return;

        var rest = await ShrinkAsync(steps[1..], violation, rest => StorageRun.FindViolationAsync([steps[0], .. rest]));
        Assert.Fail($"Seed {seed}: {violation}\n[InlineData(\"{string.Join(", ", rest.Prepend(steps[0]))}\")]");
    }

    [Theory]
    [InlineData("Switch Folder, RestartStartFirst")]
    [InlineData("Switch Unnamed, RecreateWithoutVolumes, RecreateWithoutVolumes, Recreate")]
    [InlineData("Switch Folder, Switch Volume, RestoreAndFailOver")]
    [InlineData("Switch Volume, Switch Folder, Switch OtherFolder, Switch Bound")]
    [InlineData("Switch Project, Switch Volume, Force Folder")]
    [InlineData("Switch Bound, Switch Unnamed, Force Unnamed")]
    [InlineData("Switch Folder, Force Volume, RestoreAndFailOver, Switch Folder")]
    [InlineData("Switch Volume, Switch Folder, RenameProject, Respell")]
    [InlineData("Switch Volume, Switch Bound, RenameProject, Respell")]
    [InlineData("Switch Project, Switch Unnamed")]
    [InlineData("Switch Folder, RemoveAndSwitch Volume, RestoreAndFailOver, Switch Folder")]
    [InlineData("Switch Unnamed, FailUpgrade, Switch OtherFolder")]
    [InlineData("Switch Unnamed, Force Folder, RemoveAndSwitch Volume")]
    [InlineData("Switch Bound, RemoveAndSwitch Volume, RestoreAndFailOver, Switch Bound")]
    [InlineData("Switch Folder, RemoveAndSwitch Volume, RestoreAndFailOver, RecreateWithoutVolumes, Switch Folder")]
    [InlineData("Switch Folder, Force Volume, RestoreAndFailOver, Force Bound, RemoveAndSwitch Folder")]
    [InlineData("Switch Folder, Force Volume, RestoreAndFailOver, Force Bound, Switch Folder")]
    [InlineData("Switch Bound, Force Volume, RestoreAndFailOver, Force Folder, Switch Bound")]
    [InlineData("Switch Project, FailUpgrade, RenameProject, Switch Volume")]
    public async Task Fixed_lists_of_storage_steps_break_no_rule(string steps) =>
        Assert.Null(await StorageRun.FindViolationAsync(StorageStep.ParseList(steps)));

    [Theory]
    [MemberData(nameof(GetSeeds), "1 2")]
    public async Task The_disk_steps_of_a_seed_break_no_rule(int seed)
    {
        var steps = DiskBudgetRun.Generate(seed);
        if (await DiskBudgetRun.FindViolationAsync(steps) is { } violation)
            Assert.Fail(
                $"Seed {seed}: {violation}\n{string.Join(", ", await ShrinkAsync(steps, violation, DiskBudgetRun.FindViolationAsync))}"
            );
    }

    [Theory]
    [MemberData(nameof(GetSeeds), "1 2")]
    public Task The_project_steps_of_a_seed_break_no_rule(int seed) =>
        SimulatedProjectSequence.RunAsync(seed, steps: 20);

    /// <summary>Leaves out ever smaller parts, as long as the same property fails (source: Zeller, delta debugging).</summary>
    private static async Task<List<T>> ShrinkAsync<T>(List<T> steps, string violation, Func<List<T>, Task<string?>> run)
    {
        if (Environment.GetEnvironmentVariable("GANTRY_SHRINK") == "0")
            return steps;
        for (var size = steps.Count / 2; size > 0; size /= 2)
        {
            for (var start = steps.Count - size; start >= 0; start -= size)
            {
                List<T> rest = [.. steps[..start], .. steps[(start + size)..]];
                if ((await run(rest))?.Split(':')[0] == violation.Split(':')[0])
                    steps = rest;
            }
        }

        return steps;
    }
}
