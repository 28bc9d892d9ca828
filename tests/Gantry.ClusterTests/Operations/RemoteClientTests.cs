using Gantry.Cli.Client;
using Gantry.Client.Routes;
using Gantry.ClusterTests.Testing;

namespace Gantry.ClusterTests.Operations;

/// <summary>The command line over the network, with the context that the server wrote at its first start.</summary>
[Trait(Area.Name, Area.Clients)]
public sealed class RemoteClientTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private const int Usage = 2;
    private const int Unauthorised = 10;
    private const int Unreachable = 11;
    private const int Interrupted = 130;

    private readonly ServerProcess _server = shared.Process;

    private string Host => _server.Https.ToString().TrimEnd('/');

    private string Token => Context.Token ?? throw new InvalidOperationException("The context file holds no token.");

    private CliContextFileEntry Context => new CliContextFile(_server.ConfigPath).Load().Contexts.Single();

    [Fact]
    public async Task A_context_or_server_address_is_accepted_before_or_after_the_subcommand()
    {
        var ct = TestContext.Current.CancellationToken;
        var command = new GantryCommand(_server.Folder) { ["GANTRY_CONFIG"] = _server.ConfigPath };

        string[] lists =
        [
            (await command.RunAsync(ct, "--context", "here", "node", "ls", "-o", "name")).ExpectSuccess().Output,
            (await command.RunAsync(ct, "node", "ls", "-o", "name", "--context", "here")).ExpectSuccess().Output,
            (await command.RunAsync(ct, "--host", Host, "node", "ls", "-o", "name")).ExpectSuccess().Output,
        ];

        Assert.All(lists, list => Assert.Equal("here", list.Trim()));
    }

    [Fact]
    public async Task A_watch_shows_what_happens_until_it_is_interrupted()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("watched");
        var command = new GantryCommand(_server.Folder) { ["GANTRY_CONFIG"] = _server.ConfigPath };

        var hasBegun = false;
        var exitCode = await command.WatchAsync(
            ["stack", "ls", "--watch", "--context", "here"],
            async line =>
            {
                if (!hasBegun)
                    await _server.Api.DeployAsync(stack, Composes.Sleeper(), ct);
                hasBegun = true;
                return line.Contains(stack, StringComparison.Ordinal);
            },
            ct
        );

        Assert.True(hasBegun, "The head of the list comes before anything happens.");
        Assert.Equal(Interrupted, exitCode);
    }

    [Fact]
    public async Task A_user_verifies_the_server_logs_in_and_logs_out()
    {
        var ct = TestContext.Current.CancellationToken;
        var home = Directory.CreateDirectory(Path.Combine(_server.Folder, RandomStack.CreateName("home"))).FullName;
        var (user, password) = (RandomStack.CreateName("ana"), "a-long-password\n");
        var person = new GantryCommand(home);
        var typing = new GantryCommand(home) { Input = password };
        (
            await typing.RunAsync(
                ct,
                "--host",
                $"unix://{_server.SocketPath}",
                "user",
                "create",
                user,
                "--role",
                "viewer",
                "--password-stdin"
            )
        ).ExpectSuccess();
        var ca = await _server.Api.GetAsync(ClusterApi.GetCa, ct);

        (
            await typing.RunAsync(
                ct,
                "login",
                Host,
                "-u",
                user,
                "--password-stdin",
                "--ca-fingerprint",
                new string('0', 64)
            )
        ).Expect(Unreachable);
        (
            await new GantryCommand(home) { Input = "wrong\n" }.RunAsync(
                ct,
                "login",
                Host,
                "-u",
                user,
                "--password-stdin",
                "--ca-fingerprint",
                ca.Fingerprint
            )
        ).Expect(Unauthorised);
        (
            await typing.RunAsync(ct, "login", Host, "-u", user, "--password-stdin", "--ca-fingerprint", ca.Fingerprint)
        ).ExpectSuccess();
        Assert.Equal("here", (await person.RunAsync(ct, "node", "ls", "-o", "name")).ExpectSuccess().Output.Trim());
        (await person.RunAsync(ct, "node", "drain", "here")).Expect(Unauthorised);

        (
            await new GantryCommand(home) { Input = $"{password}another-long-password\n" }.RunAsync(
                ct,
                "user",
                "password",
                "--password-stdin"
            )
        ).ExpectSuccess();
        (
            await typing.RunAsync(ct, "login", Host, "-u", user, "--password-stdin", "--ca-fingerprint", ca.Fingerprint)
        ).Expect(Unauthorised);

        (await person.RunAsync(ct, "logout")).ExpectSuccess();
        (await person.RunAsync(ct, "node", "ls")).Expect(Unauthorised);
    }

    [Fact]
    public async Task A_wrong_or_missing_token_is_distinguished_from_an_unreachable_server()
    {
        var ct = TestContext.Current.CancellationToken;
        var authority = Path.Combine(_server.Folder, "ca.pem");
        await File.WriteAllTextAsync(authority, Context.CertificateAuthority, ct);
        var none = new GantryCommand(_server.Folder) { ["GANTRY_CA_FILE"] = authority };
        var invalid = new GantryCommand(_server.Folder)
        {
            ["GANTRY_CA_FILE"] = authority,
            ["GANTRY_TOKEN"] = "gantry_" + new string('0', 64),
        };
        var right = new GantryCommand(_server.Folder) { ["GANTRY_CA_FILE"] = authority, ["GANTRY_TOKEN"] = Token };

        var withNone = (await none.RunAsync(ct, "stack", "ls", "--host", Host)).Expect(Unauthorised);
        var withWrong = (await invalid.RunAsync(ct, "stack", "ls", "--host", Host)).Expect(Unauthorised);
        (await right.RunAsync(ct, "stack", "ls", "--host", Host)).ExpectSuccess();
        (
            await right.RunAsync(ct, "user", "create", "ci", "--role", "deployer", "--no-password", "--host", Host)
        ).ExpectSuccess();
        var key = (await right.RunAsync(ct, "key", "create", "ci", "--user", "ci", "--host", Host))
            .ExpectSuccess()
            .Output.Trim();
        var signing = new GantryCommand(_server.Folder)
        {
            ["GANTRY_CA_FILE"] = authority,
            ["GANTRY_TOKEN"] = key,
            Input = "a value",
        };
        (await signing.RunAsync(ct, "config", "set", "signed", "--dry-run", "--host", Host)).ExpectSuccess();
        var away = (await right.RunAsync(ct, "stack", "ls", "--host", $"https://127.0.0.1:{Ports.FindFree()}")).Expect(
            Unreachable
        );

        Assert.All([withNone, withWrong], rejected =>
            Assert.Contains("token", rejected.Errors, StringComparison.Ordinal)
        );
        Assert.DoesNotContain("0000000000", withWrong.Errors, StringComparison.Ordinal);
        Assert.Contains("Cannot reach", away.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_in_the_environment_overrides_context_and_socket_credentials()
    {
        var ct = TestContext.Current.CancellationToken;
        var command = new GantryCommand(_server.Folder) { ["GANTRY_CONFIG"] = _server.ConfigPath };
        string[] context = ["--context", Context.Name];
        (await command.RunAsync(ct, ["user", "create", "eve", "--role", "viewer", "--no-password", .. context])).Expect(
            0
        );
        command["GANTRY_TOKEN"] = (await command.RunAsync(ct, ["token", "create", "t", "--user", "eve", .. context]))
            .ExpectSuccess()
            .Output.Trim();

        foreach (var server in (string[][])[context, ["--host", $"unix://{_server.SocketPath}"]])
        {
            (await command.RunAsync(ct, ["stack", "ls", .. server])).ExpectSuccess();
            (await command.RunAsync(ct, ["user", "ls", .. server])).Expect(Unauthorised);
        }
    }

    [Theory]
    [InlineData("user create twice --no-password --role viewer", "user update twice --role deployer")]
    [InlineData("group create twice --role viewer", "group update twice --role deployer")]
    [InlineData("secret create twice", "secret set twice")]
    [InlineData("config create twice", "config set twice")]
    public async Task Create_never_replaces_an_existing_object(string create, string update)
    {
        var ct = TestContext.Current.CancellationToken;
        var command = new GantryCommand(_server.Folder)
        {
            ["GANTRY_HOST"] = $"unix://{_server.SocketPath}",
            Input = "a value",
        };

        (await command.RunAsync(ct, create.Split(' '))).ExpectSuccess();

        (await command.RunAsync(ct, create.Split(' '))).Expect(Cli.Output.ExitCode.Conflict);
        (await command.RunAsync(ct, update.Split(' '))).ExpectSuccess();
    }

    [Fact]
    public async Task A_server_with_a_different_CA_is_not_trusted()
    {
        var ct = TestContext.Current.CancellationToken;
        var command = new GantryCommand(_server.Folder) { ["GANTRY_TOKEN"] = Token };

        var outcome = (await command.RunAsync(ct, "stack", "ls", "--host", Host)).Expect(Unreachable);

        Assert.Contains("not trusted", outcome.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain(Token, outcome.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/?token=")]
    [InlineData("/v1?access_token=")]
    [InlineData("#")]
    public async Task A_token_in_the_address_is_refused_and_neither_sent_nor_echoed(string place)
    {
        var ct = TestContext.Current.CancellationToken;
        var command = new GantryCommand(_server.Folder) { ["GANTRY_CONFIG"] = _server.ConfigPath };

        var outcome = (await command.RunAsync(ct, "stack", "ls", "--host", $"{Host}{place}{Token}")).Expect(Usage);

        Assert.Contains("GANTRY_TOKEN", outcome.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain(Token, outcome.Errors + _server.Log, StringComparison.Ordinal);
    }
}
