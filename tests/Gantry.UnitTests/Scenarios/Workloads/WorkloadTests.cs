using Gantry.Testing;

namespace Gantry.UnitTests.Scenarios.Workloads;

/// <summary>Crosses generated stacks with every reason to replace a task. See <see cref="WorkloadRun"/> for the rules.</summary>
public sealed class WorkloadTests
{
    [Fact]
    public async Task Generated_workloads_serve_throughout_and_each_change_ends()
    {
        List<string> failures = [];
        foreach (var seed in Seeds.FromEnvironment("0 150"))
        {
            var random = new Random(seed);
            var workload = Workload.Generate(random);
            var trigger = Pick<Trigger>(random);
            var circumstance = Pick<Circumstance>(random);
            if (await Record.ExceptionAsync(() => WorkloadRun.RunAsync(workload, trigger, circumstance)) is { } failure)
                failures.Add($"Seed {seed} ({workload.Traits} / {trigger} / {circumstance}): {failure.Message}");
        }

        Assert.True(failures is [], string.Join('\n', failures));
    }

    private static T Pick<T>(Random random)
        where T : struct, Enum => random.GetItems(Enum.GetValues<T>(), 1)[0];
}
