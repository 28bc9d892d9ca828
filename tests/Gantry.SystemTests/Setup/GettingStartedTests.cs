using Gantry.Cli.Output;
using Gantry.Host.Files;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Setup;

/// <summary>Runs the commands of docs/getting-started.md from a laptop and from CI, against one machine with sshd.</summary>
[Collection(nameof(Alone))]
public sealed class GettingStartedTests
{
    private const string Tutorial = "getting-started.md";
    private const string Dockerfile = """
        FROM busybox:1.36
        COPY page /page
        EXPOSE 8000
        STOPSIGNAL SIGKILL
        CMD ["sh", "-c", "echo $(cat /page /run/secrets/api_key) $LOG_LEVEL >/tmp/index.html; exec httpd -f -p 8000 -h /tmp"]
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private static string? Packages => Environment.GetEnvironmentVariable("GANTRY_PACKAGES");

    /// <summary>Each installs into <c>$0/usr</c>. Without packages, the test runs once, with the program as it is.</summary>
    public static TheoryData<string?> Installations =>
        Packages is null
            ? [(string?)null]
            : ["GANTRY_PREFIX=$0/usr sh $1/install.sh file://$2", "dpkg-deb --extract $2/gantry_*.deb $0"];

    [Theory]
    [MemberData(nameof(Installations))]
    public async Task A_project_gets_a_server_a_domain_a_secret_and_CI_and_leaves_its_data_when_the_server_is_uninstalled(
        string? installation
    )
    {
        using var prefix = new WorkFolder("installed");
        if (installation is not null)
            await HostTool.RunAsync(
                Ct,
                "sh",
                "-ec",
                installation,
                prefix.FullPath,
                Path.GetDirectoryName(Guide.GetFolder())!,
                Packages!
            );

        await GantryBinary.UseAsync(
            installation is null ? GantryBinary.Path : prefix.GetPath("usr/bin/gantry"),
            async () =>
            {
                await FollowTutorialAsync();
                return true;
            }
        );
    }

    private static async Task FollowTutorialAsync()
    {
        await using var lab = await Lab.StartAsync(1, Ct);
        var machine = lab.Machines[0];
        using var internet = new LabInternet(lab.Switch.Neighbour);
        await internet.StartAcmeAsync(Ct);
        await internet.AddRecordAsync(LabInternet.Address, $"notes.example.com 1 A {machine.Address}", Ct);
        await using var server = await SshServer.StartAsync(
            machine,
            Ct,
            $"GANTRY_ACME_DIRECTORY={LabInternet.AcmeDirectory}"
        );
        await server.RunScriptAsync(
            $"cat {internet.CertificateFile} >>/etc/ssl/certs/ca-certificates.crt; echo nameserver {LabInternet.Address} >/etc/resolv.conf",
            Ct
        );
        using var home = new WorkFolder("laptop");
        using var runner = new WorkFolder("ci");
        Directory.CreateDirectory(home.GetPath("notes"));
        home.Write("notes/Dockerfile", Dockerfile);
        home.Write("notes/page", "one\n");
        var root = home.Write("root.pem", await internet.ReadAcmeRootAsync(Ct));
        var laptop = new GantryCommand(home.FullPath)
        {
            Network = lab.Switch.Neighbour,
            ["PATH"] =
                $"{await SshServer.CreateClientAsync([server], Ct)}:{Environment.GetEnvironmentVariable("PATH")}",
            ["SERVER"] = machine.Address,
        };

        // A development build has many files, so the machine gets a script that runs it.
        var binary = home.Write("gantry", $"#!/bin/sh\nexec {GantryBinary.Path} \"$@\"\n");
        await RunAsync(
            $"{Guide.ReadScript(Tutorial, "Set up the server").Trim()} {(GantryBinary.IsDebugBuild ? $"--binary {binary}" : "")}"
        );
        await FollowAsync("Deploy your project");
        Assert.Contains("https://notes.example.com", await FollowAsync("Add a domain"), StringComparison.Ordinal);
        await WaitForPageAsync("one");
        await FollowAsync("Add a variable and a secret", input: "s3cret");
        await WaitForPageAsync("one s3cret debug");

        var pipeline = Guide.ReadBlocks(Tutorial, "Deploy from CI", "sh");
        var ci = new GantryCommand(runner.FullPath)
        {
            Network = lab.Switch.Neighbour,
            ["GANTRY_TOKEN"] = (await RunAsync(pipeline[0])).Trim(),
        };
        await RunInCiAsync($"cp -r {home.GetPath("notes")} .; cd notes; echo two >page; {pipeline[1]}");
        await WaitForPageAsync("two s3cret debug");
        await RunAsync("gantry ca rotate; gantry ca rotate");
        await RunInCiAsync("cd notes; gantry status");
        await RunAsync(Guide.ReadScript(Tutorial, "When something goes wrong"));
        await WaitForPageAsync("one s3cret debug");

        // The server cannot vouch for its new CA with a token that it no longer knows.
        await RunAsync("gantry token revoke ci");
        Assert.Contains(
            "was not sent",
            (await ci.RunAsync(Ct, "status")).Expect(ExitCode.Unreachable).Errors,
            StringComparison.Ordinal
        );

        const string Uninstall = "/usr/local/bin/gantry server uninstall --yes 2>&1";
        Assert.Contains(
            "still running",
            await server.RunScriptAsync($"{Uninstall} || true", Ct),
            StringComparison.Ordinal
        );
        var kept = await server.RunScriptAsync(
            $"id=$(cat /run/gantry.pid); kill $id; while grep -qs . /proc/$id/cmdline; do sleep 0.1; done; {Uninstall}",
            Ct
        );
        Assert.Matches("(?s)notes_data.*backups.*keys", kept);
        Assert.Equal("", await machine.Engine.RunDockerAsync(Ct, "ps", "-aq"));
        Assert.Contains(
            "notes_data",
            await machine.Engine.RunDockerAsync(Ct, "volume", "ls"),
            StringComparison.Ordinal
        );
        await WaitForPageAsync("000");

        Task<string> FollowAsync(string heading, string input = "")
        {
            home.Write("notes/compose.yaml", Guide.ReadBlocks(Tutorial, heading, "yaml")[0]);
            return RunAsync($"exec < <(printf '{input}')\n{Guide.ReadScript(Tutorial, heading)}");
        }

        async Task<string> RunAsync(string script) => Record(await laptop.RunScriptAsync($"cd notes\n{script}", Ct));

        async Task RunInCiAsync(string script) => Record(await ci.RunScriptAsync(script, Ct));

        Task WaitForPageAsync(string expected)
        {
            var page = "";
            var request = $"curl -sf --cacert {root} --connect-to ::$SERVER: https://notes.example.com || echo 000";
            return Eventually.HoldsAsync(
                async ct => (page = (await laptop.RunScriptAsync(request, ct)).Output.Trim()) == expected,
                Eventually.StartTimeout,
                async () =>
                    $"The page is '{expected}', and not '{page}'. {await server.RunScriptAsync("tail -n 20 /var/log/gantry.log", Ct)}",
                Ct
            );
        }
    }

    private static string Record(CommandOutcome outcome)
    {
        TestContext.Current.TestOutputHelper?.WriteLine(outcome.Errors + outcome.Output);
        return outcome.ExpectSuccess().Output;
    }
}
