using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Users;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands.Access.Contexts;

public sealed class ContextTests
{
    private const string Authority = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n";

    [Fact]
    public async Task Contexts_are_added_used_listed_and_removed()
    {
        using var home = new TempFolder();
        home.Write("token", "t0ken\n");
        home.Write("ca.pem", Authority);
        var run = new CliRun(home: home.Path);

        await run.RunAsync("context", "add", "local", "--host", "unix:///run/x.sock");
        await run.RunAsync(
            "context",
            "add",
            "far",
            "--address",
            "https://a.example",
            "--address",
            "https://b.example:4001",
            "--token-file",
            "token",
            "--ca",
            "ca.pem"
        );
        await run.RunAsync("context", "use", "far");
        var list = await run.RunAsync("context", "ls");
        var removed = await run.RunAsync("context", "rm", "local");
        var missing = await run.RunAsync("context", "use", "local");

        Assert.Equal(
            """
            NAME    ADDRESSES                                        TOKEN   CA
            local   unix:///run/x.sock                               no      no
            far *   https://a.example:4000, https://b.example:4001   yes     yes

            """,
            list.Out
        );
        Assert.Equal((0, 9), (removed.ExitCode, missing.ExitCode));
    }

    [Fact]
    public async Task Add_replaces_no_context_and_update_keeps_what_is_not_given()
    {
        using var home = new TempFolder();
        home.Write("token", "t0ken\n");
        var run = new CliRun(home: home.Path);
        await run.RunAsync("context", "add", "far", "--address", "https://a.example", "--token-file", "token");

        var repeated = await run.RunAsync("context", "create", "far", "--address", "https://b.example");
        await run.RunAsync("context", "update", "far", "--address", "https://c.example");

        Assert.Equal(ExitCode.Conflict, repeated.ExitCode);
        Assert.Matches("https://c.example:4000 +yes", (await run.RunAsync("context", "ls")).Out);
    }

    [Fact]
    public async Task Add_takes_the_address_from_the_token()
    {
        using var home = new TempFolder();
        var locator = new ClusterLocator(new string('a', 64), ["https://a.example:4000"]);
        home.Write("token", $"t0ken{locator.ToSuffix()}\n");
        var run = new CliRun(home: home.Path);

        await run.RunAsync("context", "add", "far", "--token-file", "token");

        Assert.Matches("https://a.example:4000 +yes", (await run.RunAsync("context", "ls")).Out);
    }

    [Fact]
    public async Task Commands_that_run_at_once_lose_no_context()
    {
        using var home = new TempFolder();
        var run = new CliRun(home: home.Path);
        var names = Enumerable.Range(10, 40).Select(number => $"c{number}").ToList();

        await Task.WhenAll(
            names.Select(name => Task.Run(() => run.RunAsync("context", "add", name, "--host", "unix:///x")))
        );

        var file = new CliContextFile(Path.Combine(home.Path, ".config/gantry/config.yaml"));
        Assert.Equal(names, file.Load().Contexts.Select(context => context.Name).Order());
    }

    [Fact]
    public void The_context_file_is_private_to_its_owner_and_survives_a_round_trip()
    {
        using var home = new TempFolder();
        var file = new CliContextFile(Path.Combine(home.Path, "a", "config.yaml"));
        var contexts = new CliContextFileContent(
            "far",
            [new("local", ["unix:///x"]), new("far", ["https://a:1"], "t\"o#k: en", Authority)]
        );

        file.Update(_ => contexts);
        file.Update(_ => contexts);
        var read = file.Load();

        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file.Path));
        Assert.Equal("far", read.Current);
        Assert.Equal(("t\"o#k: en", Authority), (read.Contexts[1].Token, read.Contexts[1].CertificateAuthority));
        Assert.Equal(["unix:///x"], read.Contexts[0].Addresses);
        Assert.Single(Directory.GetFiles(Path.GetDirectoryName(file.Path)!));
    }

    [Fact]
    public void A_cluster_overwrites_its_own_context_but_never_that_of_another_cluster()
    {
        var ours = new CliContextFileEntry("host", ["https://a:1"], "first", "ours");
        var theirs = new CliContextFileEntry("host", ["https://b:1"], "theirs", "theirs");

        var contexts = CliContextFileContent
            .Empty.WithCluster(ours)
            .WithCluster(theirs)
            .WithCluster(ours with { Token = "second" })
            .WithCluster(theirs with { Token = "newer" });

        Assert.Equal([("host", "second"), ("host-2", "newer")], contexts.Contexts.Select(c => (c.Name, c.Token)));
    }

    [Fact]
    public void A_line_that_is_not_understood_is_named()
    {
        var error = Assert.Throws<CliException>(() =>
            CliContextFileSerializer.Parse("current: x\nbroken\n", "config.yaml")
        );

        Assert.Equal("config.yaml:2: cannot parse this line.", error.Message);
    }

    [Theory]
    [InlineData(null, null, "unix:///run/gantry/gantry.sock", null)]
    [InlineData("unix:///a", null, "unix:///a", null)]
    [InlineData("https://a.example", null, "https://a.example:4000", "known")]
    [InlineData("https://b.example:4000", null, "https://b.example:4000", null)]
    [InlineData(null, "far", "https://a.example:4000", "known")]
    [InlineData("https://[::1]:443", null, "https://[::1]:443", null)]
    public void The_server_is_chosen(string? host, string? context, string address, string? token)
    {
        using var home = new TempFolder();
        var variables = new Dictionary<string, string> { ["HOME"] = home.Path };
        CliContextFile
            .FromEnvironment(variables.GetValueOrDefault)
            .Update(_ => new CliContextFileContent(null, [new("far", ["https://a.example"], "known")]));

        var target = ApiClientConfigurationResolver.Resolve(host, context, variables.GetValueOrDefault);

        Assert.Equal((address, token), (target.ToString(), target.Token));
    }

    [Fact]
    public void A_token_that_would_break_the_request_is_refused()
    {
        var variables = new Dictionary<string, string> { ["GANTRY_TOKEN"] = "a\r\nX: y", ["HOME"] = "/nowhere" };

        Assert.Throws<CliException>(() =>
            ApiClientConfigurationResolver.Resolve("https://a", null, variables.GetValueOrDefault)
        );
    }
}
