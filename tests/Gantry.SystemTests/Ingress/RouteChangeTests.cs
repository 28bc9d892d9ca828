using Gantry.Cli.Output;
using Gantry.Host.Files;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Ingress;

/// <summary>Requests during deploys that change where a route leads.</summary>
public sealed class RouteChangeTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_request_fails_while_a_route_gets_a_wrong_port_moves_to_a_slow_service_and_is_updated()
    {
        using var folder = new WorkFolder("routes");
        var stack = RandomStack.CreateName("routes");
        var gantry = new GantryCommand(folder.FullPath) { ["GANTRY_HOST"] = $"unix://{shared.Process.SocketPath}" };
        (await DeployAsync(Service("web", port: 8000))).ExpectSuccess();
        using var http = new HttpClient
        {
            BaseAddress = shared.Process.Ingress,
            DefaultRequestHeaders = { Host = "shop.test" },
        };
        await Eventually.HoldsAsync(
            IsAnsweringAsync,
            Eventually.WaitTimeout,
            () => Task.FromResult("The ingress answers."),
            Ct
        );

        var changes = ChangeAsync();
        while (!changes.IsCompleted)
            await http.GetStringAsync(new Uri("/", UriKind.Relative), Ct);
        await changes;

        Assert.Equal("proxy\n", await http.GetStringAsync(new Uri("/", UriKind.Relative), Ct));
        (await gantry.RunAsync(Ct, "stack", "rm", stack, "--yes")).ExpectSuccess();

        async Task ChangeAsync()
        {
            var wrong = (await DeployAsync(Service("web", port: 9000, deadline: "6s"))).Expect(
                ExitCode.DeploymentFailed
            );
            Assert.Contains("It listens on port 8000.", wrong.Errors, StringComparison.Ordinal);
            (
                await DeployAsync(Service("web", port: null) + Service("proxy", port: 8000, first: "sleep 3"))
            ).ExpectSuccess();
            (await DeployAsync(Service("web", port: null) + Service("proxy", port: 8000))).ExpectSuccess();
        }

        Task<CommandOutcome> DeployAsync(string services)
        {
            folder.Write("compose.yaml", $"services:\n{services}");
            return gantry.RunAsync(Ct, "deploy", stack);
        }

        async Task<bool> IsAnsweringAsync(CancellationToken ct)
        {
            try
            {
                return await http.GetStringAsync(new Uri("/", UriKind.Relative), ct) == "web\n";
            }
            catch (HttpRequestException)
            {
                return false;
            }
        }
    }

    private static string Service(string name, int? port, string first = "true", string deadline = "2m") =>
        $$"""
              {{name}}:
                image: busybox:1.36
                init: true
                command: sh -c '{{first}}; echo {{name}} >/index.html; exec httpd -f -p 8000 -h /'
                deploy: {replicas: 2}
                x-gantry:
                  release: {progress_deadline: {{deadline}} }
                  ingress: [{{(port is null ? "" : $"{{host: shop.test, port: {port} }}")}}]

            """;
}
