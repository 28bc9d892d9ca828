using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Setup;

/// <summary>Tests errors during the first start of a server.</summary>
public sealed class FirstStartTests(LocalEngine engine)
{
    private ServerPlace Place => new(engine.Engine, engine.Address.SocketPath);

    [Fact]
    public async Task A_first_start_that_cannot_write_the_context_loses_no_token()
    {
        var ct = TestContext.Current.CancellationToken;
        var home = Directory.CreateTempSubdirectory("gc-first-");
        try
        {
            var data = Path.Combine(home.FullName, "data");
            var command = new GantryCommand(home.FullName) { ["GANTRY_CONFIG"] = "/proc/none/config.yaml" };
            var failed = (
                await command.RunAsync(
                    ct,
                    "server",
                    "--data-dir",
                    data,
                    "--socket",
                    Path.Combine(home.FullName, "s"),
                    "--engine",
                    $"unix://{engine.Address.SocketPath}"
                )
            ).Expect(ExitCode.Error);
            Assert.Contains("/proc/none/config.yaml", failed.Errors, StringComparison.Ordinal);

            await using var server = await ServerProcess.StartAsync(Place with { DataDirectory = data }, ct);

            var context = Assert.Single(new CliContextFile(server.ConfigPath).Load().Contexts);
            Assert.NotNull(context.Token);
            var remote = new GantryCommand(server.Folder) { ["GANTRY_CONFIG"] = server.ConfigPath };
            (await remote.RunAsync(ct, "--context", context.Name, "node", "ls")).ExpectSuccess();
        }
        finally
        {
            home.Delete(recursive: true);
        }
    }

    /// <summary>After a power loss, a file that was not flushed is empty.</summary>
    [Fact]
    public async Task The_id_of_the_node_is_flushed_to_the_disk()
    {
        var ct = TestContext.Current.CancellationToken;
        string[] tracer =
        [
            "strace",
            "--daemonize",
            "--follow-forks",
            "--seccomp-bpf",
            "--decode-fds=path",
            "--trace=fsync,fdatasync",
        ];

        await using var server = await ServerProcess.StartAsync(Place with { Tracer = tracer }, ct);

        await server.WaitForLocalNodeAsync(ct);
        Assert.Matches(@"sync\(\d+<[^>]*/node\.id", server.Log);
    }

    [Fact]
    public async Task An_HTTP_request_from_a_browser_is_redirected_to_HTTPS()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var server = await ServerProcess.StartAsync(Place, ct);
        using var browser = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });

        using var response = await browser.GetAsync(
            new UriBuilder("http", server.Https.Host, server.Https.Port, "/stacks/shop", "?tab=logs").Uri,
            ct
        );

        Assert.Equal(
            new UriBuilder("https", server.Https.Host, server.Https.Port, "/stacks/shop", "?tab=logs").Uri,
            response.Headers.Location
        );
    }

    /// <summary>S16.</summary>
    [Fact]
    public async Task The_server_answers_only_to_its_own_names_and_those_that_were_added()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var server = await ServerProcess.StartAsync(
            Place with
            {
                ApiListen = $"0.0.0.0:{Ports.FindFree()}",
                Variables = new Dictionary<string, string> { ["GANTRY_TLS_SAN"] = "gantry.test, 127.0.0.2" },
            },
            ct
        );
        var context = Assert.Single(new CliContextFile(server.ConfigPath).Load().Contexts);
        var api = new Uri(context.Addresses[0]);
        using var handler = SecureClient.Trusting(context.CertificateAuthority!);
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, errors) =>
            (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None;
        using var browser = new HttpClient(handler);

        Uri[] addresses = [api, new(api, "/v1/stacks"), new(server.Telemetry, "/metrics")];
        foreach (var address in addresses)
            Assert.Equal(HttpStatusCode.MisdirectedRequest, await StatusAsync(address, "attacker.test"));
        foreach (var host in (string[])["Gantry.test", "localhost", "192.0.2.1", "[::1]"])
            Assert.Equal(
                [HttpStatusCode.OK, HttpStatusCode.Unauthorized, HttpStatusCode.OK],
                await Task.WhenAll(addresses.Select(address => StatusAsync(address, host)))
            );
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(new Uri(api, "/v1/link/authority"), "manager.test"));

        var authority = Path.Combine(server.Folder, "ca.pem");
        await File.WriteAllTextAsync(authority, context.CertificateAuthority, ct);
        var command = new GantryCommand(server.Folder)
        {
            ["GANTRY_CA_FILE"] = authority,
            ["GANTRY_TOKEN"] = context.Token!,
        };
        (await command.RunAsync(ct, "stack", "ls", "--host", $"https://127.0.0.2:{api.Port}")).ExpectSuccess();
        Assert.Contains(
            "--tls-san",
            (await command.RunAsync(ct, "stack", "ls", "--host", $"https://127.0.0.3:{api.Port}")).Errors,
            StringComparison.Ordinal
        );

        async Task<HttpStatusCode> StatusAsync(Uri address, string host)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, address) { Headers = { Host = host } };
            using var response = await browser.SendAsync(request, ct);
            return response.StatusCode;
        }
    }

    [Theory]
    [InlineData("gantry.test", "https://gantry.test:")]
    [InlineData("::1", "https://[::1]:")]
    public async Task The_certificate_and_the_context_contain_the_advertised_address(string advertised, string address)
    {
        var ct = TestContext.Current.CancellationToken;

        await using var server = await ServerProcess.StartAsync(Place with { Advertise = advertised }, ct);

        var context = Assert.Single(new CliContextFile(server.ConfigPath).Load().Contexts);
        Assert.StartsWith(address, Assert.Single(context.Addresses), StringComparison.Ordinal);
        using var client = new TcpClient();
        await client.ConnectAsync(server.Https.Host, server.Https.Port, ct);
        await using var tls = new SslStream(client.GetStream());
        using var authority = X509Certificate2.CreateFromPem(context.CertificateAuthority);
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = advertised,
                CertificateChainPolicy = new X509ChainPolicy
                {
                    TrustMode = X509ChainTrustMode.CustomRootTrust,
                    CustomTrustStore = { authority },
                    RevocationMode = X509RevocationMode.NoCheck,
                },
            },
            ct
        );
        Assert.True(tls.IsAuthenticated);
    }

    [Fact]
    public async Task A_port_that_is_taken_is_named_in_one_sentence()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var first = await ServerProcess.StartAsync(Place, ct);
        var command = new GantryCommand(first.Folder);

        var rejected = (
            await command.RunAsync(
                ct,
                "server",
                "--data-dir",
                Path.Combine(first.Folder, "other"),
                "--socket",
                Path.Combine(first.Folder, "o"),
                "--api-listen",
                $"127.0.0.1:{first.Https.Port}",
                "--telemetry-listen",
                $"127.0.0.1:{Ports.FindFree()}",
                "--dns-listen",
                "off"
            )
        ).Expect(ExitCode.Error);

        Assert.Contains($"Cannot listen on 127.0.0.1:{first.Https.Port}", rejected.Errors, StringComparison.Ordinal);
        Assert.Contains("--api-listen", rejected.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", rejected.Output + rejected.Errors, StringComparison.Ordinal);
    }
}
