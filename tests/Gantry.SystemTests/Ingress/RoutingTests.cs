using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Ingress;

/// <summary>Each way to reach a service that runs on three nodes.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Smoke)]
[Trait(Tier.Name, Tier.EveryEngine)]
public sealed class RoutingTests(SharedStack stack) : IClassFixture<SharedStack>
{
    /// <summary>Keeps a request open to most tasks at all times, and prints a line for each one that is cut off.</summary>
    private const string SlowClients = """
        for i in 1 2 3 4 5 6; do
          until [ -e /done ]; do (echo 'GET / HTTP/1.0'; sleep 1; echo) | nc web 8080 | grep -q '200 OK' || echo lost; done &
        done
        wait
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private IReadOnlyList<LabMachine> Nodes => [.. stack.Cluster.Lab.Machines.Take(3)];

    [Fact]
    public async Task A_container_reaches_the_tasks_of_all_nodes_through_the_mesh()
    {
        var tasks = await InspectWebTasksAsync();

        Assert.True(
            tasks.DistinctBy(task => task.Node).Count() > 1,
            await stack.Cluster.FormatDiagnosticsAsync("the tasks are on several nodes")
        );
        foreach (var node in Nodes)
        foreach (var task in tasks)
            Assert.Equal(
                task.HostName,
                await RunInClientAsync(node, "timeout", "30", "wget", "-qO-", $"http://{task.Address}:8080/")
            );
    }

    [Fact]
    public async Task The_name_of_a_service_leads_to_its_tasks_on_every_node()
    {
        var hostNames = (await InspectWebTasksAsync()).ConvertAll(task => task.HostName);

        foreach (var node in Nodes)
            Assert.Contains(
                await RunInClientAsync(node, "timeout", "30", "wget", "-qO-", "http://web:8080/"),
                hostNames
            );
    }

    [Theory]
    [InlineData(8080)]
    [InlineData(80)]
    public async Task The_published_port_and_the_ingress_answer_an_outside_client_on_every_worker(int port)
    {
        var hostNames = (await InspectWebTasksAsync()).ConvertAll(task => task.HostName);
        var client = stack.Cluster.Lab.Switch.Neighbour;

        foreach (var node in stack.Workers)
        {
            var url = $"http://{node.Address}:{port}/";
            var answer = await client.RunAsync(Ct, "busybox", "wget", "-qO-", "--header", "Host: moving.test", url);
            Assert.Contains(answer, hostNames);
        }
    }

    [Fact]
    public async Task An_update_loses_no_request_by_port_ingress_or_name()
    {
        var (node, done) = (Nodes[1], Path.Combine(stack.Cluster.Server.Folder, $"{stack.Name}.done"));
        var before = await InspectWebTasksAsync();
        var clients = RoutedStack.StartClients(node, stack.Name, $"[ -e {done} ]", "[ -e /done ]", Ct);
        clients.Add(RunInClientAsync(node, "sh", "-c", SlowClients));

        var update = await stack.Cluster.RunGantryAsync(
            Ct,
            "service",
            "update",
            "--env-add",
            "V=2",
            $"{stack.Name}_web"
        );
        await File.WriteAllTextAsync(done, "", Ct);
        await RunInClientAsync(node, "touch", "/done");

        update.ExpectSuccess();
        Assert.Equal(["", "", "", ""], await Task.WhenAll(clients));
        await Eventually.HoldsAsync(
            _ => Task.FromResult(!stack.Cluster.Running().IntersectBy(before.Select(task => task.Id), c => c.Id).Any()),
            Eventually.WaitTimeout,
            () => stack.Cluster.FormatDiagnosticsAsync("the old tasks have stopped"),
            Ct
        );
    }

    private Task<string> RunInClientAsync(LabMachine node, params string[] command) =>
        node.Engine.RunDockerAsync(Ct, ["exec", RoutedStack.GetClientId(node, stack.Name), .. command]);

    private async Task<List<WebTask>> InspectWebTasksAsync()
    {
        const string Format = "{{.Config.Hostname}}{{range .NetworkSettings.Networks}} {{.IPAddress}}{{end}}";
        List<WebTask> tasks = [];
        foreach (var node in Nodes)
        foreach (var container in node.Engine.Running())
        {
            if (!container.Slot.StartsWith($"{stack.Name}_web", StringComparison.Ordinal))
                continue;
            var fields = (await node.Engine.RunDockerAsync(Ct, "inspect", "-f", Format, container.Id)).Split(' ');
            tasks.Add(new WebTask(container.Id, node.Name, fields[0], fields[1]));
        }

        return tasks;
    }

    private sealed record WebTask(string Id, string Node, string HostName, string Address);
}
