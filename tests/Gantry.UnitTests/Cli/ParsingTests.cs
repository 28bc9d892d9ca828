using System.Text.Json;
using Gantry.Cli;
using Gantry.Cli.Commands;
using Gantry.Cli.Commands.Apps.Tasks;
using Gantry.Model.Api;
using Gantry.Model.Tasks;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli;

public sealed class ParsingTests
{
    private const string FirstLine = "Stack shop on this machine, from c.yaml\n";

    [Theory]
    [InlineData("--host HOST ps")]
    [InlineData("ps --host HOST")]
    [InlineData("-H HOST ps")]
    [InlineData("--host=HOST stack ps shop")]
    [InlineData("stack --host HOST ps shop")]
    [InlineData("stack ps shop --host HOST")]
    [InlineData("stack ps --host HOST shop")]
    public async Task The_server_is_named_before_or_after_the_verb(string line)
    {
        await using var server = new ScriptedServer();
        server
            .Json("GET /v1/tasks", """{"items":[],"revision":"1.1"}""")
            .Json(
                "GET /v1/tasks?stack=shop&previous=true",
                Canned.List(Canned.Task('a', 1, "running", TaskState.Running, TimeSpan.Zero)),
                ApiJsonContext.Default.ListResponseTaskItem
            );
        var run = new CliRun(home: server.Folder);

        var result = await run.RunAsync(line.Replace("HOST", server.Address).Split(' '));

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.Single(server.Requests);
    }

    [Theory]
    [InlineData(
        "stak ls",
        "error: Unknown command or argument 'stak' for 'gantry'.\nhint: Did you mean 'stack'? See gantry --help.\n"
    )]
    [InlineData(
        "deploy --ys",
        "error: Unknown option --ys for 'gantry deploy'.\nhint: Did you mean '--yes'? See gantry deploy --help.\n"
    )]
    [InlineData(
        "stack",
        "error: 'gantry stack' needs a subcommand: deploy, ls, ps, services, config, history, diff, rollback, key, rm, stop, start, redeploy.\nhint: See gantry stack --help.\n"
    )]
    [InlineData("ps -o xml", "error: -o xml: must be table, wide, json, yaml or name.\n")]
    [InlineData(
        "service scale web",
        "error: Invalid argument 'web': expected SERVICE=REPLICAS.\nhint: For example: web=3\n"
    )]
    [InlineData("service update web", "error: No changes given.\nhint: See 'gantry service update --help'.\n")]
    [InlineData(
        "ps --filter colour=red",
        "error: --filter colour: unknown key.\nhint: Valid keys: desired-state, id, label, name, node, service, stack, state.\n"
    )]
    [InlineData(
        "ps --host http://x",
        "error: 'http://x': unsupported scheme. Use unix:// or https://; tokens are never sent unencrypted.\n"
    )]
    [InlineData("ps --host unix:///x --context y", "error: --host and --context cannot be used together.\n")]
    public async Task An_invalid_command_line_exits_with_2_and_suggests_a_correction(string line, string error)
    {
        var result = await new CliRun().RunAsync(line.Split(' '));

        Assert.Equal((2, "", error), (result.ExitCode, result.Out, result.Error));
    }

    [Theory]
    [InlineData("exec web ls -la", "exec web -- ls -la")]
    [InlineData("exec -it web sh -c date", "exec -it web -- sh -c date")]
    [InlineData("exec -u root web ls --help", "exec -u root web -- ls --help")]
    [InlineData("--host unix:///x exec web ls", "--host unix:///x exec web -- ls")]
    [InlineData("task exec web.1 ls -i", "task exec web.1 -- ls -i")]
    [InlineData("exec web -- ls -i", "exec web -- ls -i")]
    [InlineData("service create -t --host a:1 -p 80:80 web -c 1", "service create -t --host a:1 -p 80:80 web -- -c 1")]
    [InlineData("task run -f task.json --dry-run", "task run -f task.json --dry-run")]
    [InlineData("exec web", "exec web")]
    [InlineData("ps -a", "ps -a")]
    public void Arguments_after_the_exec_target_belong_to_the_command(string line, string expected) =>
        Assert.Equal(
            expected,
            string.Join(
                ' ',
                ExecArgumentSplitter.InsertSeparator(
                    line.Split(' '),
                    CommandTree.Create(
                        new CliRun().CreateEnvironment(Stream.Null, Stream.Null),
                        MachineCommands.AddTo,
                        new CompletionNameProvider()
                    )
                )
            )
        );

    [Fact]
    public async Task Dockers_flags_of_stack_deploy_are_accepted()
    {
        await using var server = await ServerOfShopAsync("");

        var result = await new CliRun(server).RunAsync(
            "stack",
            "deploy",
            "--prune",
            "--with-registry-auth",
            "--resolve-image",
            "changed",
            "--detach=false",
            "-c",
            "c.yaml",
            "shop",
            "--yes"
        );

        Assert.Equal((0, "shop is already up to date.\n", FirstLine), (result.ExitCode, result.Out, result.Error));
    }

    [Theory]
    [InlineData("deploy --yes", "", "changed")]
    [InlineData("deploy --yes --resolve-image changed", "", "changed")]
    [InlineData("deploy --yes --resolve-image always", "", "always")]
    [InlineData("stack deploy --yes --resolve-image never", "", "never")]
    [InlineData("plan --resolve-image=always", "?dryRun=true", "always")]
    public async Task Deploy_sends_the_image_resolution_mode(string line, string query, string when)
    {
        await using var server = await ServerOfShopAsync(query);

        var result = await new CliRun(server).RunAsync([.. line.Split(' '), "-c", "c.yaml", "shop"]);

        Assert.Equal((0, query == "" ? FirstLine : ""), (result.ExitCode, result.Error));
        Assert.Equal(
            when,
            JsonDocument
                .Parse(server.Requests.Single(request => request.Body != "").Body)
                .RootElement.GetProperty("resolveImage")
                .GetString()
        );
    }

    [Theory]
    [InlineData("deploy")]
    [InlineData("stack deploy")]
    [InlineData("plan")]
    public async Task An_unknown_image_resolution_mode_is_refused_with_the_valid_modes(string command)
    {
        await using var server = await ServerOfShopAsync("");

        var result = await new CliRun(server).RunAsync([
            .. command.Split(' '),
            "--resolve-image",
            "sometimes",
            "-c",
            "c.yaml",
            "shop",
        ]);

        Assert.Equal(
            (2, "error: --resolve-image sometimes: must be changed, always or never.\n"),
            (result.ExitCode, result.Error)
        );
        Assert.Empty(server.Requests);
    }

    [Fact]
    public async Task Service_update_sends_what_was_given_and_nothing_else()
    {
        await using var server = new ScriptedServer();
        server.Json("POST /v1/services/web/update", Canned.Answer(), ApiJsonContext.Default.StackChangeResponse);
        var run = new CliRun(server) { ["TOKEN"] = "secret" };

        await run.RunAsync(
            "service",
            "update",
            "web",
            "--image",
            "nginx:2",
            "--env-add",
            "A=b=c",
            "--env-add",
            "TOKEN",
            "--env-rm",
            "OLD"
        );

        Assert.Equal(
            """{"image":"nginx:2","replicas":null,"envAdd":{"A":"b=c","TOKEN":"secret"},"envRemove":["OLD"],"force":false}""",
            server.Requests[0].Body
        );
    }

    [Fact]
    public async Task A_name_with_special_characters_stays_one_path_segment()
    {
        await using var server = new ScriptedServer();

        await new CliRun(server).RunAsync("service", "inspect", "a/../b?c");

        Assert.Equal("GET /v1/services/a%2F..%2Fb%3Fc", server.Requests[0].Call);
    }

    private static async Task<ScriptedServer> ServerOfShopAsync(string query)
    {
        var server = new ScriptedServer();
        await File.WriteAllTextAsync(
            Path.Combine(server.Folder, "c.yaml"),
            "services: {web: {image: busybox}}",
            TestContext.Current.CancellationToken
        );
        return server.Json($"PUT /v1/stacks/shop{query}", Canned.Answer(), ApiJsonContext.Default.StackChangeResponse);
    }
}
