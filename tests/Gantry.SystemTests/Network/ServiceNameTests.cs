using System.Net;
using Gantry.Model.Networks;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Network;

/// <summary>Compose lets services have dots and capital letters in their names.</summary>
public sealed class ServiceNameTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private const string Compose = """
        services:
          wazuh.indexer:
            image: busybox:1.36
            command: [sh, -c, "echo I am the indexer; exec httpd -f -p 80 -h /etc"]
            healthcheck: {test: [CMD, wget, -qO/dev/null, "http://127.0.0.1/hostname"], interval: 1s}
            stop_grace_period: 0s
          serviceB:
            image: busybox:1.36
            command: [sh, -c, "wget -qO- http://wazuh.indexer/hostname && nslookup -type=a SERVICEb > /dev/null && echo both are found; sleep 3600"]
            depends_on: {wazuh.indexer: {condition: service_healthy}}
            stop_grace_period: 0s
        """;

    private readonly ServerProcess _server = shared.Process;

    [Fact]
    public async Task A_single_replica_can_listen_on_the_name_of_its_service_also_after_a_crash()
    {
        const string Listener = """
            services:
              broker:
                image: busybox:1.36
                command:
                  - sh
                  - -ec
                  - |
                    httpd -p $$(nslookup -type=a broker | awk '/^Address/ { last = $$2 } END { print last }'):80
                    [ ! -e /ran ] || { echo listens again; exec sleep 3600; }
                    touch /ran; sleep 12; exit 1
                stop_grace_period: 0s
            """;
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("own");
        await File.WriteAllTextAsync(Path.Combine(_server.Folder, "compose.yaml"), Listener, ct);

        (await RunAsync(ct, "deploy", stack, "--yes", "--detach")).ExpectSuccess();

        await _server.WaitUntilAsync(
            async token =>
                (await RunAsync(token, "logs", $"{stack}_broker")).Output.Contains(
                    "listens again",
                    StringComparison.Ordinal
                ),
            Eventually.WaitTimeout,
            "it listens after its restart",
            ct
        );
        (await RunAsync(ct, "stack", "rm", stack, "--yes")).ExpectSuccess();
    }

    [Fact]
    public async Task The_first_replica_finds_its_service_again_after_it_was_scaled_up()
    {
        const string Lookup = "nslookup -type=a web | awk '/^Address/ { last = $2 } END { print last }'";
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("scaled");
        await File.WriteAllTextAsync(
            Path.Combine(_server.Folder, "compose.yaml"),
            "services: {web: {image: 'busybox:1.36', command: [sleep, '3600'], stop_grace_period: 0s}}",
            ct
        );
        (await RunAsync(ct, "deploy", stack, "--yes")).ExpectSuccess();
        var own = await ExecuteAsync(1, "hostname -i");
        Assert.Equal(own, await ExecuteAsync(1, Lookup));

        (await RunAsync(ct, "service", "scale", $"{stack}_web=3")).ExpectSuccess();

        Assert.Equal(own, await ExecuteAsync(1, "hostname -i"));
        Assert.Equal(await ExecuteAsync(2, Lookup), await ExecuteAsync(1, Lookup));
        (await RunAsync(ct, "stack", "rm", stack, "--yes")).ExpectSuccess();

        async Task<string> ExecuteAsync(int slot, string script)
        {
            var result = await RunAsync(ct, "exec", $"{stack}_web.{slot}", "sh", "-c", script);
            result.ExpectSuccess();
            return result.Output.Trim();
        }
    }

    [Fact]
    public async Task Services_with_dots_and_capitals_find_each_other_and_every_command_finds_them()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("names");
        await File.WriteAllTextAsync(Path.Combine(_server.Folder, "compose.yaml"), Compose, ct);

        (await RunAsync(ct, "deploy", stack, "--yes")).ExpectSuccess();

        await _server.WaitUntilAsync(
            async token =>
                (await RunAsync(token, "logs", $"{stack}_serviceB")).Output.Contains(
                    "both are found",
                    StringComparison.Ordinal
                ),
            Eventually.WaitTimeout,
            "it finds both",
            ct
        );
        foreach (var name in (string[])["wazuh.indexer", $"{stack}_wazuh.indexer", $"{stack}_wazuh.indexer.1"])
        {
            Assert.Contains(
                "I am the indexer",
                (await RunAsync(ct, "logs", name)).ExpectSuccess().Output,
                StringComparison.Ordinal
            );
            Assert.Equal("ours\n", (await RunAsync(ct, "exec", name, "--", "echo", "ours")).ExpectSuccess().Output);
            Assert.Contains(
                "wazuh.indexer",
                (await RunAsync(ct, "explain", name)).ExpectSuccess().Output,
                StringComparison.Ordinal
            );
        }

        Assert.Contains(
            "wazuh.indexer.1",
            (await RunAsync(ct, "service", "ps", $"{stack}_wazuh.indexer")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        (await RunAsync(ct, "service", "scale", $"{stack}_serviceB=2")).ExpectSuccess();
        Assert.Contains(
            "Task '",
            (await RunAsync(ct, "exec", $"{stack}_wazuh.indexer.7", "true")).Errors,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "Service or task '",
            (await RunAsync(ct, "explain", $"{stack}_wazuh.index")).Errors,
            StringComparison.Ordinal
        );
        (await RunAsync(ct, "stack", "rm", stack, "--yes")).ExpectSuccess();
    }

    // A service that connects to its own virtual address reaches itself every time. Its full name leads there.
    [Theory]
    [InlineData("")]
    [InlineData("networks: {default: {ipam: {config: [{subnet: 10.74.93.0/24}]}}}")]
    public async Task A_service_is_reached_by_its_name_also_from_its_own_container(string network)
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("self");
        var compose =
            $"services: {{web: {{image: 'busybox:1.36', command: httpd -f -p 80 -h /etc, stop_signal: SIGKILL}}}}\n{network}";
        await File.WriteAllTextAsync(Path.Combine(_server.Folder, "self.yaml"), compose, ct);
        (await RunAsync(ct, "deploy", stack, "-f", "self.yaml", "--yes")).ExpectSuccess();

        for (var i = 0; i < 2; i++)
            Assert.NotEmpty(
                (
                    await RunAsync(
                        ct,
                        "exec",
                        $"{stack}_web.1",
                        "--",
                        "timeout",
                        "3",
                        "wget",
                        "-qO-",
                        $"http://{stack}_web/hostname"
                    )
                )
                    .ExpectSuccess()
                    .Output
            );
        var answer = (await RunAsync(ct, "exec", $"{stack}_web.1", "--", "nslookup", "-type=a", $"{stack}_web")).Output;
        Assert.True(
            NodeSubnetCalculator
                .GetVirtualRange(shared.AddressPool)
                ?.Contains(IPAddress.Parse(answer.TrimEnd().Split(' ')[^1])),
            answer
        );
        (await RunAsync(ct, "stack", "rm", stack, "--yes")).ExpectSuccess();
    }

    private Task<CommandOutcome> RunAsync(CancellationToken ct, params string[] args) =>
        new GantryCommand(_server.Folder).RunAsync(ct, ["--host", $"unix://{_server.SocketPath}", .. args]);
}
