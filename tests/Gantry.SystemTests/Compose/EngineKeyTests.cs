using Gantry.Model.Tasks;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;
using Gantry.Testing.EngineKeys;

namespace Gantry.SystemTests.Compose;

/// <summary>
/// Tests every compose key that affects a container, from inside the container where possible and otherwise through the
/// engine.
/// </summary>
[Trait(Tier.Name, Tier.Smoke)]
[Trait(Tier.Name, Tier.EveryEngine)]
public sealed class EngineKeyTests(EngineKeyStack stack) : IClassFixture<EngineKeyStack>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public static TheoryData<int, string> Table => [.. EngineKeyStack.Rows.Select((row, i) => (i, row.Keys))];

    [Theory]
    [MemberData(nameof(Table))]
    public void A_container_has_the_settings_from_its_compose_file(int number, string keys)
    {
        var row = EngineKeyStack.Rows[number];

        Assert.True(
            stack.Chosen(row.Seen) == stack.GetObserved(row),
            $"{keys}: {row.Written}\n--- seen with {row.Looked}\n{stack.GetObserved(row)}\n--- but not\n{stack.Chosen(row.Seen)}"
        );
    }

    [Fact]
    public async Task A_task_reports_the_error_message_when_the_engine_rejects_it()
    {
        var name = RandomStack.CreateName("unable");
        var api = await ReadApiVersionAsync();
        var rows = RefusedRows.ByEngine.Where(r => r.AppliesTo(api) && EngineKeyStack.IsMet(r.Needs)).ToList();
        await stack.FileAsync(
            "unable.yaml",
            stack.Format(rows.Select(r => r with { Written = $"restart: 'no'\n{r.Written}" }))
        );

        (await stack.RunAsync("deploy", name, "-f", "unable.yaml", "--yes", "--detach")).ExpectSuccess();

        foreach (var row in rows)
        {
            var task = await stack.Server.TaskAsync(
                name,
                t =>
                    t.Name.StartsWith($"{name}_{row.Service}.", StringComparison.Ordinal)
                    && t.Observed.State.IsTerminal(),
                Ct
            );
            Assert.Contains(row.Said, task.Observed.Message, StringComparison.OrdinalIgnoreCase);
        }
    }

    [Fact]
    public async Task A_size_limit_that_the_engine_cannot_apply_is_named_by_the_deploy()
    {
        await stack.FileAsync("quota.yaml", Composes.Sleeper() + "\n    restart: 'no'\n    storage_opt: {size: 1G}");

        var deployed = await stack.RunAsync("deploy", RandomStack.CreateName("quota"), "-f", "quota.yaml", "--yes");

        var expected = EngineKeyStack.IsMet(EngineNeed.ClassicImageStore)
            ? "--storage-opt is supported only for"
            : "storage_opt has no effect";
        Assert.Contains(expected, deployed.Output + deployed.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task All_keys_that_no_engine_in_the_cluster_supports_are_named_in_one_refusal()
    {
        var api = await ReadApiVersionAsync();
        await stack.FileAsync("refused.yaml", stack.Format(RefusedRows.AtDeploy));

        var rejected = await stack.RunAsync(
            "deploy",
            RandomStack.CreateName("refused"),
            "-f",
            "refused.yaml",
            "--yes",
            "--no-build"
        );

        Assert.NotEqual(0, rejected.ExitCode);
        Assert.All(RefusedRows.AtDeploy.Where(r => r.AppliesTo(api)), r =>
            Assert.Contains(r.Said, rejected.Errors, StringComparison.Ordinal)
        );
    }

    private static async Task<Version> ReadApiVersionAsync() =>
        Version.Parse(await HostTool.RunAsync(Ct, "docker", "version", "--format", "{{.Server.APIVersion}}"));
}
