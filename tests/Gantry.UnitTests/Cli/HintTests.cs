using Gantry.Model.Api;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli;

/// <summary>Tests that errors suggest a next step.</summary>
public sealed class HintTests
{
    [Theory]
    [InlineData("stack ls", "then retry")]
    [InlineData("plan shop", "then retry")]
    [InlineData("deploy shop --yes", "check before you retry")]
    [InlineData("registry rm r.example", "check before you retry")]
    [InlineData("stack ls --watch", "gantry version")]
    [InlineData("exec shop_web.1 true", "gantry version")]
    [InlineData("validate -f nope.yaml", "FOLDER/nope.yaml")]
    [InlineData("validate -f folder", "permission")]
    [InlineData("validate --env-file bad.env", "NAME=value")]
    [InlineData("stack ls --context nowhere", "gantry context update nowhere --address https://HOST")]
    [InlineData("stack ls --context gone", "gantry server")]
    [InlineData("stack ls --host https://127.0.0.1:1", "firewall")]
    public async Task An_error_has_a_hint(string line, string hint)
    {
        await using var server = new ScriptedServer();
        await WriteAsync(server, "compose.yaml", "services: {web: {image: busybox}}");
        await WriteAsync(server, "bad.env", "A='b");
        await WriteAsync(
            server,
            "contexts.yaml",
            "contexts:\n  - name: nowhere\n    addresses:\n  - name: gone\n    addresses:\n      - \"unix:///nowhere/a.sock\"\n      - \"unix:///nowhere/b.sock\"\n"
        );
        Directory.CreateDirectory(Path.Combine(server.Folder, "folder"));
        if (line.EndsWith("--watch", StringComparison.Ordinal))
            server.Json("GET /v1/stacks", Canned.List<StackItem>(), ApiJsonContext.Default.ListResponseStackItem);
        server
            .Raw("GET /v1/stacks", "")
            .Raw("PUT /v1/stacks/shop", "")
            .Raw("PUT /v1/stacks/shop?dryRun=true", "")
            .Raw("DELETE /v1/registries/r.example", "")
            .Json("GET /v1/tasks/shop_web.1/exec", "{}");
        var run = new CliRun(server) { ["GANTRY_CONFIG"] = Path.Combine(server.Folder, "contexts.yaml") };
        if (line.Contains("--context", StringComparison.Ordinal))
            run["GANTRY_HOST"] = "";

        var result = await run.RunAsync(line.Split(' '));

        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(hint.Replace("FOLDER", server.Folder), result.Error.Split("\nhint: ")[1]);
    }

    [Theory]
    [InlineData("context ls")]
    [InlineData("context add a --address unix:///a")]
    public async Task An_unusable_context_file_is_reported_with_a_hint(string line)
    {
        using var home = new TempFolder();
        home.Write("file", "");
        var isRead = line == "context ls";
        if (isRead)
            Directory.CreateDirectory(Path.Combine(home.Path, "config.yaml"));
        var run = new CliRun(home: home.Path)
        {
            ["GANTRY_CONFIG"] = isRead ? $"{home.Path}/config.yaml" : "/proc/none/config.yaml",
        };

        var result = await run.RunAsync(line.Split(' '));

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("GANTRY_CONFIG", result.Error.Split("\nhint: ")[1]);
    }

    [Fact]
    public async Task Health_without_a_server_shows_the_address_tried_and_how_to_start_a_server()
    {
        var run = new CliRun { ["GANTRY_HOST"] = "unix:///nowhere/x.sock" };

        var text = await run.RunAsync("health");
        var json = await run.RunAsync("health", "-o", "json");

        Assert.Equal(
            (
                1,
                "unhealthy: No server is listening at unix:///nowhere/x.sock.\n",
                "hint: Use gantry cluster init root@HOST to set up a server, gantry login or the whole GANTRY_TOKEN to reach one, or gantry server to start one here.\n"
            ),
            (text.ExitCode, text.Out, text.Error)
        );
        Assert.Equal((1, ""), (json.ExitCode, json.Error));
        Assert.Contains("\"fix\": \"Use gantry cluster init", json.Out);
    }

    private static Task WriteAsync(ScriptedServer server, string name, string text) =>
        File.WriteAllTextAsync(Path.Combine(server.Folder, name), text, TestContext.Current.CancellationToken);
}
