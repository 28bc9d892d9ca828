using System.CommandLine;
using Gantry.Cli;
using Gantry.Cli.Commands;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Testing.Cli;
using Gantry.UnitTests.Manager.Transport;
using Gantry.UnitTests.Testing;

namespace Gantry.UnitTests.Cli;

/// <summary>
/// The place where the exact English is asserted: the help of all commands, common errors of the command line, and
/// problems of the control API. <c>UPDATE=1</c> rewrites Fixtures/messages.txt. Messages about compose files are in
/// Compose/Golden.
/// </summary>
public sealed class MessageTests
{
    private static readonly string[] Lines =
    [
        "stak ls",
        "ps --nope",
        "stack",
        "ps -o xml",
        "ps -q -o json",
        "ps --filter colour=red",
        "ps --host http://x",
        "ps --host unix:///nowhere/x.sock",
        "ps --context nosuch",
        "service scale web",
        "service update web",
        "deploy -f nosuch.yaml",
        "logs web --tail some",
        "events --since soon",
        "node update n1 --availability off",
        "server --api-listen 4000",
        "server --name a;b",
        "worker --join nowhere --token x",
    ];

    private static readonly (string Method, string Path, string? Body)[] Requests =
    [
        ("GET", "/v1/nothing", null),
        ("PATCH", "/v1/stacks/shop", null),
        ("GET", "/v1/stacks/nosuch", null),
        ("GET", "/v1/tasks/nosuch", null),
        ("GET", "/v1/stacks?nope=1", null),
        ("GET", "/v1/tasks?all=maybe", null),
        ("GET", "/v1/stacks?watch=true&since=99.1", null),
        ("PUT", "/v1/stacks/shop", null),
        ("POST", "/v1/services/web/scale", """{"replicas":"three"}"""),
        ("POST", "/v1/services/web/scale", """{"replicas":-1}"""),
        ("POST", "/v1/cluster/update", """{"strategy":"best"}"""),
        ("POST", "/v1/cluster/update", """{"addressPool":"10.0.0.0/30"}"""),
        ("DELETE", "/v1/registries/r.example", null),
    ];

    [Fact]
    public async Task Help_and_errors_match_the_golden_file()
    {
        List<string> text = ["# Help. An option that several commands share is listed at the first of them.\n"];
        var environment = new CliRun().CreateEnvironment(Stream.Null, Stream.Null);
        Describe(
            CommandTree.Create(environment, MachineCommands.AddTo, new CompletionNameProvider()),
            "gantry",
            [],
            text
        );

        text.Add($"\n$ gantry --help\n{(await new CliRun().RunAsync("--help")).Out}");

        text.Add("\n# Errors of the command line\n");
        foreach (var line in Lines)
        {
            var result = await new CliRun().RunAsync(line.Split(' '));
            text.Add($"\n$ gantry {line}\n{result.Error}");
        }

        text.Add("\n# How a change ends\n");
        foreach (var (service, kind) in Enum.GetValues<DeploymentTrigger>().SelectMany(GetChanges))
        {
            text.Add($"\n{kind} of {(service is null ? "shop" : "shop_web")}\n");
            foreach (
                var state in (DeploymentState[])
                    [DeploymentState.Succeeded, DeploymentState.Failed, DeploymentState.Superseded]
            )
                text.Add(await GetFinalMessageAsync(service, kind, state));
        }

        text.Add("\n# Problems of the control API\n\n");
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();
        foreach (var (method, path, body) in Requests)
        {
            using var response = await rig.SendAsync(new HttpMethod(method), path, body);
            Assert.False(response.IsSuccessStatusCode, path);
            var problem = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem);
            text.Add(
                $"{method} {path}{(body is null ? "" : $" {body}")}\n  {problem.Status} {problem.Code}: {problem.Detail}\n"
            );
        }

        GeneratedFile.AssertIsCurrent("tests/Fixtures/messages.txt", string.Concat(text));
    }

    private static IEnumerable<(string? Service, DeploymentTrigger Kind)> GetChanges(DeploymentTrigger kind) =>
        kind switch
        {
            DeploymentTrigger.Deploy or DeploymentTrigger.Stop or DeploymentTrigger.Start => [(null, kind)],
            DeploymentTrigger.Remove or DeploymentTrigger.Rollback => [(null, kind), ("web", kind)],
            DeploymentTrigger.Scale or DeploymentTrigger.Update or DeploymentTrigger.Restart => [("web", kind)],
            DeploymentTrigger.Unrecognized => [],
            _ => throw new InvalidOperationException($"Unexpected type of deployment: {kind}."),
        };

    private static async Task<string> GetFinalMessageAsync(
        string? service,
        DeploymentTrigger kind,
        DeploymentState state
    )
    {
        var end = Canned.Progress(state, 0) with
        {
            Kind = kind,
            Service = service,
            Services = [],
            Replicas = kind == DeploymentTrigger.Scale ? 0 : null,
        };
        await using var server = new ScriptedServer()
            .Json("GET /v1/deployments/dddddddd", end, ApiJsonContext.Default.Deployment)
            .Events($"GET /v1/deployments/{Canned.Deployment}", Canned.ChangeEvent(end, 1));
        var result = await new CliRun(server).RunAsync("deployment", "watch", "dddddddd");
        return $"  {result.Out[21..]}{string.Concat(result.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => $"  {line}\n"))}";
    }

    private static void Describe(Command command, string path, HashSet<string> listed, List<string> text)
    {
        text.Add($"\n{path}: {command.Description}\n");
        foreach (var part in command.Arguments.Cast<Symbol>().Concat(command.Options))
        {
            var line = $"  {part.Name}: {part.Description}\n";
            if (!part.Hidden && listed.Add(line))
                text.Add(line);
        }

        foreach (var child in command.Subcommands.Where(c => !c.Hidden))
            Describe(child, $"{path} {child.Name}", listed, text);
    }
}
