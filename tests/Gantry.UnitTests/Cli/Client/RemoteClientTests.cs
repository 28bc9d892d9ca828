using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Users;
using Gantry.Testing;
using Gantry.Testing.Cli;
using Gantry.UnitTests.WorkerLink;

namespace Gantry.UnitTests.Cli.Client;

/// <summary>The command line against a manager over HTTPS, for which it has the context <c>here</c>.</summary>
public sealed class RemoteClientTests
{
    private const string Nowhere = "unix:///nowhere/gantry.sock";

    [Theory]
    [InlineData("", "", "--context here node ls", ExitCode.Ok)]
    [InlineData("HERE", "", "node ls", ExitCode.Ok)]
    [InlineData("", "here", "node ls", ExitCode.Ok)]
    [InlineData("", "", "--host HERE node ls", ExitCode.Ok)]
    [InlineData("HERE", "nosuch", "node ls", ExitCode.Ok)]
    [InlineData(Nowhere, "nosuch", "node ls --host HERE", ExitCode.Ok)]
    [InlineData(Nowhere, "nosuch", "node ls --context here", ExitCode.Ok)]
    [InlineData(Nowhere, "here", "node ls", ExitCode.Unreachable)]
    [InlineData("", "nosuch", "node ls", ExitCode.NotFound)]
    [InlineData("HERE", "", $"node ls --host {Nowhere}", ExitCode.Unreachable)]
    [InlineData("HERE", "here", "node ls --context nosuch", ExitCode.NotFound)]
    public async Task A_flag_GANTRY_HOST_or_GANTRY_CONTEXT_selects_the_server_even_if_it_is_invalid(
        string host,
        string context,
        string command,
        int exitCode
    )
    {
        await using var rig = await LinkRig.StartAsync();
        await rig.JoinClusterAsync("web");
        using var home = new TempFolder();
        var client = CreateClient(rig, home);
        client["GANTRY_HOST"] = Expand(host);
        client["GANTRY_CONTEXT"] = context;

        var result = await client.RunAsync([.. command.Split(' ').Select(Expand), "-o", "name"]);

        Assert.Equal((exitCode, exitCode == ExitCode.Ok ? "web\n" : ""), (result.ExitCode, result.Out));

        string Expand(string word) => word == "HERE" ? GetAddress(rig) : word;
    }

    [Fact]
    public async Task A_wrong_or_missing_token_is_distinguished_from_an_unreachable_server()
    {
        await using var rig = await LinkRig.StartAsync();
        using var home = new TempFolder();
        var client = new CliRun(home: home.Path)
        {
            Clock = TimeProvider.System,
            Input = "a value",
            ["GANTRY_HOST"] = GetAddress(rig),
            ["GANTRY_CA_FILE"] = home.Write("ca.pem", rig.Authority.CertificatePem),
        };

        foreach (var token in (string[])["", "gantry_" + new string('0', 64)])
        {
            client["GANTRY_TOKEN"] = token;
            var rejected = await RunAsync(client, "stack ls", ExitCode.Unauthorised);
            Assert.Contains("token", rejected.Error, StringComparison.Ordinal);
            Assert.DoesNotContain("0000000000", rejected.Error, StringComparison.Ordinal);
        }

        client["GANTRY_TOKEN"] = rig.Token;
        await RunAsync(client, "stack ls");
        var away = await RunAsync(
            client,
            $"stack ls --host https://127.0.0.1:{Ports.FindFree()}",
            ExitCode.Unreachable
        );
        Assert.Contains("Cannot reach", away.Error, StringComparison.Ordinal);

        await RunAsync(client, "user create ci --role deployer --no-password");
        client["GANTRY_TOKEN"] = (await RunAsync(client, "key create ci --user ci")).Out.Trim();
        await RunAsync(client, "config set signed --dry-run");
    }

    [Theory]
    [InlineData("user create twice --no-password --role viewer", "user update twice --role deployer")]
    [InlineData("group create twice --role viewer", "group update twice --role deployer")]
    [InlineData("secret create twice", "secret set twice")]
    [InlineData("config create twice", "config set twice")]
    public async Task Create_never_replaces_an_existing_object(string create, string update)
    {
        await using var rig = await LinkRig.StartAsync();
        using var home = new TempFolder();
        var client = CreateClient(rig, home);
        client["GANTRY_CONTEXT"] = "here";
        client.Input = "a value";
        await RunAsync(client, create);

        await RunAsync(client, create, ExitCode.Conflict);
        await RunAsync(client, update);
    }

    [Theory]
    [InlineData("/?token=")]
    [InlineData("/v1?access_token=")]
    [InlineData("#")]
    public async Task A_token_in_the_address_is_refused_and_neither_sent_nor_echoed(string place)
    {
        await using var rig = await LinkRig.StartAsync();
        using var home = new TempFolder();

        var refused = await RunAsync(
            CreateClient(rig, home),
            $"stack ls --host {GetAddress(rig)}{place}{rig.Token}",
            ExitCode.Usage
        );

        Assert.Contains("GANTRY_TOKEN", refused.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(rig.Token, refused.Error, StringComparison.Ordinal);
        Assert.Empty(rig.Asked);
    }

    [Fact]
    public async Task A_user_verifies_the_server_logs_in_and_logs_out()
    {
        const string Password = "a-long-password\n";
        await using var rig = await LinkRig.StartAsync();
        await rig.JoinClusterAsync("web");
        using TempFolder adminHome = new(),
            home = new();
        var admin = CreateClient(rig, adminHome);
        admin.Input = Password;
        await RunAsync(admin, "user create ana --role viewer --password-stdin --context here");
        var ana = new CliRun(home: home.Path) { Clock = TimeProvider.System };
        var fingerprint = rig.Authority.Fingerprint;

        await LogInAsync(Password, new string('0', 64), ExitCode.Unreachable);
        await LogInAsync("wrong\n", fingerprint, ExitCode.Unauthorised);
        await LogInAsync(Password, fingerprint, ExitCode.Ok);
        Assert.Equal("web\n", (await RunAsync(ana, "node ls -o name")).Out);
        await RunAsync(ana, "node drain web", ExitCode.Unauthorised);

        ana.Input = $"{Password}another-long-password\n";
        await RunAsync(ana, "user password --password-stdin");
        await LogInAsync(Password, fingerprint, ExitCode.Unauthorised);

        for (var rotation = 0; rotation < 2; rotation++)
        {
            await rig.RotateAsync();
            await rig.RotateAsync(finish: true);
        }

        await LogInAsync("another-long-password\n", rig.Authority.Fingerprint, ExitCode.Ok);
        await RunAsync(ana, "logout");
        await RunAsync(ana, "node ls", ExitCode.Unauthorised);

        Task LogInAsync(string password, string ca, int exitCode)
        {
            ana.Input = password;
            return RunAsync(ana, $"login {GetAddress(rig)} -u ana --password-stdin --ca-fingerprint {ca}", exitCode);
        }
    }

    [Fact]
    public async Task The_admin_token_is_listed_until_it_is_revoked()
    {
        await using var rig = await LinkRig.StartAsync();
        using TempFolder home = new(),
            copyHome = new();
        var (client, copy) = (CreateClient(rig, home), CreateClient(rig, copyHome));
        Assert.Contains("stays valid", (await RunAsync(client, "logout --context here")).Out, StringComparison.Ordinal);
        Assert.Matches("admin +admin +token .* never", (await RunAsync(copy, "token ls --context here")).Out);

        await RunAsync(copy, "token revoke admin --context here");

        await RunAsync(copy, "token ls --context here", ExitCode.Unauthorised);
    }

    [Fact]
    public async Task A_token_reaches_a_server_that_was_set_up_again_although_a_context_has_its_earlier_CA()
    {
        await using var earlier = await LinkRig.StartAsync();
        await using var rig = await LinkRig.StartAsync();
        using var home = new TempFolder();
        var client = CreateClient(rig, home);
        var token = (await RunAsync(client, "token create ci --role viewer --context here")).Out.Trim();
        CliContextFileEntry stale = new(
            "here",
            [GetAddress(rig), .. ClusterLocator.FromToken(token)!.Addresses],
            earlier.Token,
            earlier.Authority.CertificatePem
        );
        new CliContextFile(Path.Combine(home.Path, "config.yaml")).Update(_ => new("here", [stale]));

        client["GANTRY_TOKEN"] = token;

        await RunAsync(client, "stack ls");
    }

    [Fact]
    public async Task A_server_with_a_different_CA_is_not_trusted()
    {
        await using var rig = await LinkRig.StartAsync();
        var client = new CliRun { Clock = TimeProvider.System, ["GANTRY_TOKEN"] = rig.Token };

        var refused = await RunAsync(client, $"stack ls --host {GetAddress(rig)}", ExitCode.Unreachable);

        Assert.Contains("not trusted", refused.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(rig.Token, refused.Error, StringComparison.Ordinal);
    }

    private static string GetAddress(LinkRig rig) => rig.Manager.GetLeftPart(UriPartial.Authority);

    private static CliRun CreateClient(LinkRig rig, TempFolder home)
    {
        var file = new CliContextFile(Path.Combine(home.Path, "config.yaml"));
        file.Update(_ => new(Current: null, [new("here", [GetAddress(rig)], rig.Token, rig.Authority.CertificatePem)]));
        return new CliRun(home: home.Path) { Clock = TimeProvider.System, ["GANTRY_CONFIG"] = file.Path };
    }

    private static async Task<CliResult> RunAsync(CliRun client, string command, int exitCode = ExitCode.Ok)
    {
        var result = await client.RunAsync(command.Split(' '));
        Assert.True(result.ExitCode == exitCode, $"'gantry {command}' exited with {result.ExitCode}: {result.Error}");
        return result;
    }
}
