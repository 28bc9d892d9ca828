using System.Diagnostics;
using Gantry.Cli.Output;
using Gantry.Host.Files;
using Gantry.Host.Processes;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Sources;

/// <summary>Files that the real sops has encrypted for the key of a stack.</summary>
[Trait(Tier.Name, Tier.System)]
public sealed class SopsTests
{
    private const string Compose = """
        services:
          web:
            image: sim:runs
            env_file: [plain.env, .env]
            environment: {LEVEL: own}
            x-gantry: {secret_env: {TEXT: text, YAML: yaml, ONE: one}}
        secrets:
          text: {file: ./password}
          yaml: {file: ./settings.yaml}
          one: {file: ./.env, x-gantry: {variable: LEVEL}}
        """;

    [Fact]
    public async Task Decrypted_values_reach_the_container_and_nothing_that_a_user_can_read()
    {
        await using var cluster = await TestCluster.StartAsync();
        var key = await CreateKeyAsync(cluster, "shop");
        cluster.WriteFile("plain.env", "TOKEN=replaced\nPLAIN=kept");
        cluster.WriteFile(".env", await EncryptAsync(key, ".env", "TOKEN='hunter2 $x'\nLEVEL=hunter3\n"));
        cluster.WriteFile("password", await EncryptAsync(key, "password", "hunter4"));
        cluster.WriteFile("settings.yaml", await EncryptAsync(key, "settings.yaml", "password: hunter5\n"));

        await cluster.DeployAsync("shop", Compose);

        var web = cluster.RunningContainers().Single();
        Assert.Equal(
            ["hunter2 $x", "kept", "own", "hunter3", "hunter4", "password: hunter5"],
            ((string[])["TOKEN", "PLAIN", "LEVEL", "ONE", "TEXT", "YAML"]).Select(web.GetVariable)
        );
        foreach (
            var command in (string[])
                ["service inspect shop_web", "stack config --deployed shop", "events", "secret ls -o json"]
        )
            Assert.DoesNotContain("hunter", (await cluster.RunAsync(command)).Out, StringComparison.Ordinal);

        // The same value gives another ciphertext.
        cluster.WriteFile("password", await EncryptAsync(key, "password", "hunter4"));
        await cluster.DeployAsync("shop", Compose);
        Assert.Equal([web.Id], cluster.ListContainerIds());

        await cluster.RunAsync("stack redeploy shop");
        Assert.Equal("hunter2 $x", cluster.RunningContainers().Single().GetVariable("TOKEN"));
        Assert.Equal(key, await CreateKeyAsync(cluster, "shop"));
    }

    [Fact]
    public async Task A_file_of_another_stack_or_a_changed_one_is_refused_and_a_new_value_in_git_is_deployed()
    {
        await using var shop = await FollowedShop.StartAsync();
        var (key, other) = (await CreateKeyAsync(shop.Cluster, "shop"), await CreateKeyAsync(shop.Cluster, "blog"));
        await shop.Git.CommitAsync(
            "other",
            [
                ("compose.yaml", "services: {web: {image: 'sim:runs', env_file: a.env}}"),
                ("a.env", await EncryptAsync(other, "a.env", "A=1\n")),
            ]
        );
        Assert.Contains(
            "gantry stack key shop",
            (await shop.Cluster.RunAsync(shop.Follow, ExitCode.Error)).Error,
            StringComparison.Ordinal
        );

        var encrypted = await EncryptAsync(key, "a.env", "A=1\n");
        await shop.Git.CommitAsync("changed", [("a.env", $"B_unencrypted=2\n{encrypted}")]);
        Assert.Contains(
            "MAC mismatch",
            (await shop.Cluster.RunAsync(shop.Follow, ExitCode.Error)).Error,
            StringComparison.Ordinal
        );

        await shop.Git.CommitAsync("merged badly", [("a.env", encrypted.Split('\n')[0])]);
        await shop.Cluster.RunAsync(shop.Follow, ExitCode.Error);

        foreach (
            var text in (string[])
                [$"B=hunter2\n{encrypted}", $"hunter2\n{encrypted}", await EncryptAsync(key, "a.env", "A=x$hunter2\n")]
        )
        {
            await shop.Git.CommitAsync("mistake", [("a.env", text)]);
            var refusal = await shop.Cluster.TryRunAsync(shop.Follow);
            Assert.NotEqual(ExitCode.Ok, refusal.ExitCode);
            Assert.Contains("a.env", refusal.Error, StringComparison.Ordinal);
            Assert.DoesNotContain("hunter2", refusal.Error, StringComparison.Ordinal);
        }

        await shop.Git.CommitAsync("own", [("a.env", encrypted)]);
        await shop.Cluster.RunAsync(shop.Follow);
        await shop.Git.CommitAsync("new", [("a.env", await EncryptAsync(key, "a.env", "A=2\n"))]);
        await shop.PollAsync();
        Assert.Equal("2", shop.Cluster.RunningContainers().Single().GetVariable("A"));
    }

    private static async Task<string> CreateKeyAsync(TestCluster cluster, string stack) =>
        (await cluster.RunAsync($"stack key {stack}")).Out.Trim();

    private static async Task<string> EncryptAsync(string key, string name, string text)
    {
        Assert.SkipWhen(
            ProgramLocator.Find("sops") is null,
            "No sops in PATH: it needs micromamba and ./dev install test."
        );
        using var folder = new WorkFolder("sops");
        var start = new ProcessStartInfo("sops", ["encrypt", "--age", key, folder.Write(name, text)]);
        var result = await ChildProcess.RunAsync(
            start,
            Stream.Null,
            TimeSpan.FromMinutes(1),
            TimeProvider.System,
            TestContext.Current.CancellationToken
        );
        Assert.True(result.IsOk, result.Errors);
        return result.Output;
    }
}
