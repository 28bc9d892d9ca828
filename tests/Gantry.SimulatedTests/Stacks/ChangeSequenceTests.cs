using Gantry.SimulatedTests.Sources;
using Gantry.Testing;
using static Gantry.SimulatedTests.Stacks.ChangedShop;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>Each kind of change after each outcome of every other. It changes what it names, and nothing else.</summary>
[Trait(Tier.Name, Tier.System)]
public sealed class ChangeSequenceTests
{
    private static readonly string[] Kinds = [Files, Variable, Secret, Image];

    public static MatrixTheoryData<string, bool, bool> FirstChanges => new(Kinds, [false, true], [false, true]);

    /// <summary>A secret is not part of the history of a stack.</summary>
    public static MatrixTheoryData<string, bool, bool> Releases =>
        new([Files, Variable, Image], [false, true], [false, true]);

    [Theory]
    [MemberData(nameof(FirstChanges))]
    public async Task A_change_starts_from_what_runs(string first, bool fails, bool followsGit)
    {
        await using var shop = await StartAsync(followsGit);
        var expected = shop.Read();
        var database = Assert.Single(shop.Cluster.RunningContainers("shop_db")).Id;
        var (count, commit) = (0, "0");

        // The cluster does not change the files of a repository.
        foreach (var second in Kinds.Append(OtherVariable).Append(Form).Except([first, followsGit ? Form : ""]))
        {
            await ChangeAsync(first, $"{(fails ? "bad" : "v")}{++count}");
            await ChangeAsync(second, second == Form ? "@hourly" : $"v{++count}");
        }

        Assert.Equal(database, Assert.Single(shop.Cluster.RunningContainers("shop_db")).Id);

        async Task ChangeAsync(string kind, string value)
        {
            await shop.ChangeAsync(kind, value);
            if (kind != Form && !value.StartsWith("bad", StringComparison.Ordinal))
                expected[kind] = value;
            commit = kind == Files ? value : commit;
            Assert.Equal(expected, shop.Read());
            Assert.True(
                !followsGit || shop.IsGreen(commit) == (expected[Files] == commit),
                $"Commit {commit}, after {kind}={value}"
            );
        }
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task A_change_after_a_rollback_starts_from_the_restored_revision(
        string kind,
        bool fails,
        bool followsGit
    )
    {
        await using var shop = await StartAsync(followsGit);
        await shop.ChangeAsync(kind, "v1");
        var expected = shop.Read();
        if (fails)
            await shop.ChangeAsync(kind, "bad");
        await shop.ChangeAsync(kind, "v2");

        await shop.RollBackAsync();
        Assert.Equal(expected, shop.Read());
        await shop.ChangeAsync(OtherVariable, expected[OtherVariable] = "v3");

        Assert.Equal(expected, shop.Read());
        Assert.False(followsGit && kind == Files && shop.IsGreen("v2"));
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task A_change_during_a_release_shares_its_outcome(string kind, bool fails, bool followsGit)
    {
        await using var shop = await StartAsync(followsGit);
        var (expected, value) = (shop.Read(), fails ? "bad" : "v1");
        await shop.LeaveWaitingAsync(kind, value);

        await shop.ChangeAsync(OtherVariable, "v2");

        if (!fails)
            (expected[kind], expected[OtherVariable]) = (value + Slow, "v2");
        Assert.Equal(expected, shop.Read());
        Assert.True(!followsGit || kind != Files || shop.IsGreen(value + Slow) != fails);

        await shop.ChangeAsync(OtherVariable, expected[OtherVariable] = "v3");
        Assert.Equal(expected, shop.Read());
    }

    [Theory]
    [InlineData("v2")]
    [InlineData("broken")]
    public async Task An_image_runs_only_with_the_value_that_it_was_built_with(string first)
    {
        await using var shop = await BuiltShop.StartAsync();
        await shop.PushAsync("'${V:-v1}'", "environment: {V: '${V:-v1}', X: '${X:-0}'}");
        await shop.Cluster.RunAsync(shop.Follow);
        var expected = "v1";

        foreach (
            var (name, value) in ((string, string)[])
                [("V", first), ("X", "1"), ("V", "broken"), ("X", "2"), ("V", "v3")]
        )
        {
            await shop.Cluster.TryRunAsync($"env set -p shop {name}={value} --yes");
            expected = name == "V" && value != "broken" ? value : expected;
            Assert.Equal([expected], shop.ListVersions());
        }

        Assert.All(shop.Cluster.History.Where(container => container.Service == "shop_web"), web =>
            Assert.Equal(shop.Builder.GetVersion(web), web.GetVariable("V"))
        );
    }

    [Fact]
    public async Task No_change_but_a_deploy_starts_a_stopped_stack()
    {
        await using var shop = await StartAsync();
        await shop.Cluster.RunAsync("stack stop shop");

        foreach (var kind in (string[])[Variable, Secret, Image, Form])
        {
            await shop.ChangeAsync(kind, kind == Form ? "@hourly" : "1");
            Assert.Empty(shop.Cluster.RunningContainers());
        }

        await shop.ChangeAsync(Files, "1");
        Assert.Equal(("1", "1", "1"), (shop.Read()[Files], shop.Read()[Variable], shop.Read()[Secret]));
    }

    [Fact]
    public async Task A_form_leaves_a_halted_update_as_it_is()
    {
        await using var shop = await StartAsync(settings: "update_config: {failure_action: pause}");
        await shop.ChangeAsync(Files, "bad");
        var started = shop.Cluster.History.Count;

        await shop.ChangeAsync(Form, "@hourly");

        Assert.Equal(started, shop.Cluster.History.Count);
        Assert.Contains("release_failed shop_web Halted", await shop.Cluster.ListConditionsAsync());
    }
}
