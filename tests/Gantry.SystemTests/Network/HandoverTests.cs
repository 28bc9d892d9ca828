using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Network;

/// <summary>
/// Ports, addresses and subnets that only one container or network can have pass from one to another, on a real engine.
/// </summary>
public sealed class HandoverTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    private const string Subnet = "10.198.74.0/24";
    private const string Address = "10.198.74.3";

    private readonly string _stack = RandomStack.CreateName("handover");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private ServerProcess Server => shared.Process;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await RunGantryAsync("stack", "rm", _stack, "--yes");

    [Fact]
    public async Task Two_services_swap_their_ports()
    {
        var (one, other) = (Ports.FindFree(), Ports.FindFree());
        await Server.DeployAndWaitAsync(_stack, Compose(one, other), Ct);
        await Server.DeployAndWaitAsync(_stack, Compose(other, one), Ct);

        Assert.Equal(("b\n", "a\n"), (await RequestAsync(one), await RequestAsync(other)));

        static string Compose(int a, int b) =>
            $$"""
                services:
                  a: {image: "busybox:1.36", init: true, command: "sh -c 'echo a >/index.html; exec httpd -f -p 80 -h /'", ports: [{mode: host, target: 80, published: {{a}} }]}
                  b: {image: "busybox:1.36", init: true, command: "sh -c 'echo b >/index.html; exec httpd -f -p 80 -h /'", ports: [{mode: host, target: 80, published: {{b}} }]}
                """;

        static async Task<string> RequestAsync(int port)
        {
            using var http = new HttpClient();
            return await http.GetStringAsync(new Uri($"http://127.0.0.1:{port}/"), Ct);
        }
    }

    [Fact]
    public async Task A_fixed_address_is_kept_free_and_passes_with_its_subnet_to_another_service_and_network()
    {
        await Server.DeployAndWaitAsync(_stack, Compose("fix", "back"), Ct);
        Assert.Equal(Address, await GetAddressAsync("fix"));

        await Server.DeployAndWaitAsync(_stack, Compose("renamed", "back"), Ct);
        Assert.Equal(Address, await GetAddressAsync("renamed"));

        await Server.DeployAndWaitAsync(_stack, Compose("renamed", "front"), Ct);
        Assert.Equal(Address, await GetAddressAsync("renamed"));

        // The others start first, and have as many addresses as there are before and after the fixed one.
        static string Compose(string service, string network) =>
            $$"""
                services:
                  others:
                    image: busybox:1.36
                    init: true
                    command: sleep 100000
                    networks: [{{network}}]
                    deploy: {replicas: 3}
                  {{service}}:
                    image: busybox:1.36
                    init: true
                    command: sleep 100000
                    depends_on: [others]
                    networks:
                      {{network}}:
                        ipv4_address: {{Address}}
                networks:
                  {{network}}:
                    ipam:
                      config:
                        - subnet: {{Subnet}}
                """;
    }

    [Theory]
    [InlineData("renamed", "back")]
    [InlineData("fix", "front")]
    public async Task A_service_or_network_with_a_fixed_address_is_renamed_without_a_failed_task(
        string service,
        string network
    )
    {
        await Server.DeployAndWaitAsync(_stack, Compose("fix", "back"), Ct);

        await Server.DeployAndWaitAsync(_stack, Compose(service, network), Ct);

        Assert.Equal(Address, await GetAddressAsync(service));
        Assert.DoesNotContain(await Server.Api.GetTasksAsync(_stack, all: true, Ct), task =>
            task.State is "failed" or "rejected"
        );

        // Without an init process, sleep ignores TERM: the old holder keeps the address for its whole grace period.
        static string Compose(string service, string network) =>
            $$"""
                services:
                  {{service}}:
                    image: busybox:1.36
                    command: sleep 100000
                    stop_grace_period: 3s
                    networks:
                      {{network}}:
                        ipv4_address: {{Address}}
                networks:
                  {{network}}:
                    ipam:
                      config:
                        - subnet: {{Subnet}}
                """;
    }

    private async Task<string> GetAddressAsync(string service) =>
        (await RunGantryAsync("exec", $"{_stack}_{service}", "hostname", "-i")).ExpectSuccess().Output.Trim();

    private Task<CommandOutcome> RunGantryAsync(params string[] args) =>
        new GantryCommand(Path.GetTempPath()).RunAsync(Ct, ["--host", $"unix://{Server.SocketPath}", .. args]);
}
