using System.Text.Json.Nodes;
using Gantry.Manager.Transport.Grpc;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Clients;

/// <summary>The gRPC API, with grpcurl as the client.</summary>
public sealed class GrpcTests
{
    private const int Unauthenticated = 64 + 16;
    private const int PermissionDenied = 64 + 7;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_guide_deploys_a_stack_whose_logs_and_changes_are_streamed()
    {
        await SkipWithoutClientAsync();
        await using var cluster = await ManagerCluster.CreateInLabAsync(size: 1, Ct);
        await cluster.StartAsync();
        var node = cluster.Nodes[0];

        var output = await cluster.RunAsync(
            node,
            $$"""
            GANTRY_DATA_DIR={{node.DataDirectory}} MANAGER={{new Uri(node.Address).Authority}}
            grpcurl() { {{string.Join(' ', node.Machine.Network.Enter)}} grpcurl "$@"; }
            {{Guide.ReadScript("api.md", "Call the gRPC API")}}
            gantry deployment watch hello
            until call StreamServiceLogs '{"name": "hello_web"}' | grep '"text": "ready"'; do :; done
            call GetService '{"name": "hello_web"}'
            call PutSecret "{\"name\": \"big\", \"value\": \"$(head -c 80000 /dev/zero | base64 -w0)\"}"
            call RunTask '{"name": "once", "image": "busybox:1.36", "command": ["true"], "memory": 67108864, "cpu": 0.25}'
            call ScaleService '{"name": "hello_web", "replicas": 0, "dry_run": true}'
            call ScaleService '{"name": "hello_web"}' 2>&1 || true
            gantry user update robot --role operator
            call CreateVolume '{"name": "files", "labels": {"backup": "daily"} }'
            echo "volume $(gantry volume ls -q --filter label=backup=daily)"
            gantry service create --name alone --replicas 0 busybox:1.36
            call CreateIngressRoute '{"name": "alone", "route": "kept.test/api", "port": 80}'
            gantry deployment watch alone
            call CreateIngressRoute '{"name": "alone", "route": "gone.test", "port": 80}'
            gantry deployment watch alone
            call UpdateIngressRoute '{"name": "alone", "route": "kept.test/api", "port": 8081}'
            gantry deployment watch alone
            call DeleteIngressRoute '{"name": "alone", "route": "gone.test"}'
            gantry deployment watch alone
            echo "routes $(gantry ingress routes -q)."
            call ListIngressRoutes '{}'
            gantry events
            """
        );

        Assert.All(
            [
                "gantry.v1.ControlService",
                "SERVING",
                "\"running\": 1",
                "\"name\": \"once_once.1\"",
                "'replicas' is missing",
                "volume files",
                "routes kept.test/api.",
                "\"port\": 8081",
                "robot deployed",
            ],
            expected => Assert.Contains(expected, output, StringComparison.Ordinal)
        );
        Assert.Equal(1, (await node.Api.GetServicesAsync("hello", Ct)).Single().Wanted);
    }

    [Fact]
    public async Task A_follower_enforces_the_role_matrix_and_a_watch_resumes_after_a_failover()
    {
        await SkipWithoutClientAsync();
        await using var cluster = new ManagerCluster(lab: null, size: 3, Ct);
        await cluster.StartAsync();
        var leader = await cluster.WaitForManagersAsync(cluster.Nodes[0], 3);
        var follower = cluster.Nodes.First(node => node != leader);
        List<string> tokens = ["none"];
        foreach (var role in (string[])["viewer", "deployer", "operator", "admin"])
            tokens.Add(
                await cluster.RunAsync(
                    leader,
                    $"gantry user create a-{role} --role {role} --no-password >&2; gantry token create t --user a-{role}"
                )
            );

        var rows = Guide
            .Read("routes.md")
            .Split('\n')
            .Select(line => line.Split('|', StringSplitOptions.TrimEntries))
            .Where(cells => cells.Length == 9)
            .ToList();
        foreach (var method in ControlServiceBinder.Service.Methods)
        {
            // Nothing has this name, and no watch starts at this revision.
            var request = new JsonObject(
                method
                    .InputType.Fields.InFieldNumberOrder()
                    .Where(field => field.Name is "name" or "id" or "since" or "dry_run")
                    .Select(field =>
                        KeyValuePair.Create<string, JsonNode?>(field.Name, field.Name == "dry_run" ? true : "nothing")
                    )
            );
            var row = rows.Single(cells => cells[7].Split(", ").Contains(method.Name));
            var codes = await Task.WhenAll(
                tokens.Select(token =>
                    follower.Admin.RunScriptAsync(Call(token, method.Name, request.ToJsonString()), Ct)
                )
            );
            Assert.True(
                codes
                    .Select(outcome => outcome.ExitCode is Unauthenticated or PermissionDenied ? "" : "yes")
                    .SequenceEqual(row[2..7])
                    && codes.All(outcome =>
                        outcome.ExitCode is 0 or 64 + 3 or 64 + 5 or 64 + 9 or Unauthenticated or PermissionDenied
                    ),
                $"{method.Name}: {string.Join('\n', codes.Select(outcome => $"{outcome}"))}"
            );
        }

        var watch = follower.Admin.RunScriptAsync($"{Call(tokens[1], "WatchStacks", "{}")} > watched", Ct);
        var file = Path.Combine(follower.Folder, "watched");
        await cluster.WaitUntilAsync(
            () => File.Exists(file) && File.ReadAllText(file).Contains("resume_after", StringComparison.Ordinal),
            "the watch has started"
        );
        await leader.Process.KillAsync(Ct);
        Assert.Equal(64 + 14, (await watch).ExitCode);
        await cluster.RunAsync(follower, "gantry service create -d --no-resolve-image --name later --replicas 0 web:1");
        var since = JsonNode.Parse(await File.ReadAllTextAsync(file, Ct))!["resume_after"];
        var resumed = await cluster.RunAsync(
            follower,
            $"grep -m1 -E '\"list\"|\"id\"' <({Call(tokens[1], "WatchStacks", $$"""{"since":"{{since}}"}""")} 2>/dev/null)"
        );
        Assert.Equal("\"id\": \"later\",", resumed);

        string Call(string token, string method, string request) =>
            $"grpcurl -cacert {leader.DataDirectory}/keys/ca.pem -H 'authorization: Bearer {token}' -d '{request}' {new Uri(follower.Address).Authority} gantry.v1.ControlService/{method}";
    }

    private static async Task SkipWithoutClientAsync() =>
        Assert.SkipUnless(
            (await HostTool.TryRunAsync(Ct, "env", "grpcurl", "-version")).ExitCode == 0,
            "grpcurl is missing: `./dev install test` needs micromamba for it."
        );
}
