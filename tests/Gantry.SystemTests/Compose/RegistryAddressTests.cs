using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Compose;

/// <summary>
/// S31: a deployer cannot choose where nodes send requests. A registry name is checked by the address that it resolves
/// to on the node.
/// </summary>
public sealed class RegistryAddressTests(LocalEngine engine)
{
    private const int DeploymentFailed = 4;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_deployer_cannot_reach_a_local_port_as_a_registry_or_through_their_own_registry()
    {
        await using var server = await ServerProcess.StartAsync(
            new ServerPlace(engine.Engine, engine.Address.SocketPath),
            Ct
        );
        await server.WaitForLocalNodeAsync(Ct);
        using var program = TcpListener.Create(0);
        program.Start();
        var port = ((IPEndPoint)program.LocalEndpoint).Port;
        var admin = new GantryCommand(server.Folder) { ["GANTRY_HOST"] = $"unix://{server.SocketPath}" };
        var deployer = await server.CreateDeployerAsync(Ct);
        var compose = Path.Combine(server.Folder, "compose.yaml");

        // The node's own check lets the machine's name pass.
        foreach (
            var host in (string[])["127.0.0.1", "0.0.0.0", "2130706433", "0x7f000001", "localhost", Dns.GetHostName()]
        )
            Assert.Contains(
                $"--allow-add 'image.registry={host}:{port}'",
                (await PlanAsync(deployer, host)).Errors,
                StringComparison.Ordinal
            );
        Assert.False(program.Pending());

        var allowed = PlanAsync(admin, "127.0.0.1");
        (await program.AcceptSocketAsync(Ct).AsTask().WaitAsync(Eventually.WaitTimeout, Ct)).Dispose();
        program.Stop();
        await allowed;

        async Task<CommandOutcome> PlanAsync(GantryCommand user, string host)
        {
            await File.WriteAllTextAsync(compose, $"services: {{web: {{image: '{host}:{port}/app:1'}}}}", Ct);
            return await user.RunAsync(Ct, "deploy", "asked", "-f", compose, "--dry-run", "--resolve-image", "always");
        }
    }

    [Fact]
    public async Task A_loopback_or_link_local_registry_name_is_refused_unless_the_node_administrator_allows_it()
    {
        var resolver = new IPAddress([127, .. RandomNumberGenerator.GetBytes(2), 153]);
        await using var names = new OneNameServer(resolver, "registry.test", IPAddress.Loopback);
        var files = Directory.CreateTempSubdirectory("gc-names-");
        await File.WriteAllTextAsync(Path.Combine(files.FullName, "resolv.conf"), $"nameserver {resolver}\n", Ct);
        await File.WriteAllTextAsync(
            Path.Combine(files.FullName, "hosts"),
            $"127.0.0.1 localhost alias.test\n127.0.1.1\tchosen.test {Dns.GetHostName()} # no localhost\n169.254.1.1 provider.test\n",
            Ct
        );
        string[] withTheseFiles =
        [
            "unshare",
            "--mount",
            "sh",
            "-ec",
            $"for file in resolv.conf hosts; do mount --bind {files.FullName}/$file /etc/$file; done; exec \"$@\"",
            "sh",
        ];
        await using var server = await ServerProcess.StartAsync(
            new ServerPlace(engine.Engine, engine.Address.SocketPath) { Tracer = withTheseFiles },
            Ct
        );
        await server.WaitForLocalNodeAsync(Ct);
        var command = new GantryCommand(server.Folder)
        {
            ["GANTRY_HOST"] = $"unix://{server.SocketPath}",
            Input = "a password",
        };

        Assert.Contains(
            "resolves to this node's loopback",
            await LoginAsync("registry.test"),
            StringComparison.Ordinal
        );
        Assert.Contains("resolves to this node's loopback", await LoginAsync("alias.test"), StringComparison.Ordinal);
        Assert.Contains("link-local", await LoginAsync("provider.test"), StringComparison.Ordinal);
        Assert.Contains("https://chosen.test:5000/v2/", await LoginAsync("chosen.test"), StringComparison.Ordinal);
        Assert.Contains(":5000/v2/", await LoginAsync(Dns.GetHostName()), StringComparison.Ordinal);

        var compose = Path.Combine(files.FullName, "compose.yaml");
        await File.WriteAllTextAsync(compose, "services: {web: {image: 'registry.test:5000/app:1'}}", Ct);
        var deploy = (
            await command.RunAsync(Ct, "deploy", RandomStack.CreateName("names"), "-f", compose, "--yes")
        ).Expect(DeploymentFailed);
        Assert.Contains("resolves to this node's loopback", deploy.Output + deploy.Errors, StringComparison.Ordinal);
        files.Delete(recursive: true);

        async Task<string> LoginAsync(string name) =>
            (await command.RunAsync(Ct, "registry", "login", $"{name}:5000", "-u", "ana", "--password-stdin")).Errors;
    }

    [Fact]
    public async Task A_registry_chosen_by_a_deployer_is_never_contacted_so_it_cannot_redirect_or_rebind()
    {
        await using var server = await ServerProcess.StartAsync(
            new ServerPlace(engine.Engine, engine.Address.SocketPath),
            Ct
        );
        await server.WaitForLocalNodeAsync(Ct);
        using var program = new TcpListener(IPAddress.Loopback, 0);
        using var registry = TcpListener.Create(0);
        program.Start();
        registry.Start();
        var compose = Path.Combine(server.Folder, "compose.yaml");
        await File.WriteAllTextAsync(
            compose,
            $"services: {{web: {{image: '{Dns.GetHostName()}:{((IPEndPoint)registry.LocalEndpoint).Port}/app:1'}}}}",
            Ct
        );
        string[] plan = ["deploy", "asked", "-f", compose, "--dry-run", "--resolve-image", "always"];

        Assert.Contains(
            "--allow-add 'image.registry=",
            (await (await server.CreateDeployerAsync(Ct)).RunAsync(Ct, plan)).Errors,
            StringComparison.Ordinal
        );
        Assert.False(registry.Pending() || program.Pending());

        // This shows why the rule is needed: when an operator names the registry, the engine follows its redirect.
        await File.WriteAllTextAsync(
            compose,
            (await File.ReadAllTextAsync(compose, Ct)).Replace(
                Dns.GetHostName(),
                "127.0.0.1",
                StringComparison.Ordinal
            ),
            Ct
        );
        var allowed = new GantryCommand(server.Folder) { ["GANTRY_HOST"] = $"unix://{server.SocketPath}" }.RunAsync(
            Ct,
            plan
        );
        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var redirecting = RedirectAsync(stopCts.Token);
        (await program.AcceptSocketAsync(Ct).AsTask().WaitAsync(Eventually.WaitTimeout, Ct)).Dispose();
        await stopCts.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => redirecting);
        registry.Stop();
        program.Stop();
        await allowed;

        async Task RedirectAsync(CancellationToken ct)
        {
            while (true)
            {
                using var asking = await registry.AcceptSocketAsync(ct);
                await asking.ReceiveAsync(new byte[8192], ct);
                await asking.SendAsync(
                    Encoding.ASCII.GetBytes(
                        $"HTTP/1.1 307 Temporary Redirect\r\nLocation: http://{program.LocalEndpoint}/\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
                    ),
                    ct
                );
            }
        }
    }
}
