using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Gantry.Host.Files;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Data;

/// <summary>Runs the commands of docs/three-servers.md from a laptop, against three machines with sshd and ufw.</summary>
[Collection(nameof(Alone))]
[Trait(Tier.Name, Tier.Smoke)]
public sealed class TutorialTests : IAsyncDisposable
{
    private const string Tutorial = "three-servers.md";

    private readonly WorkFolder _home = new("laptop");
    private readonly List<SshServer> _servers = [];
    private GantryCommand _laptop = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
            await server.DisposeAsync();
        _home.Dispose();
    }

    [Fact]
    public async Task Ten_commands_lead_from_empty_servers_to_a_shop_that_follows_its_repository()
    {
        Assert.True(
            Regex
                .Matches(Guide.Read(Tutorial), "```sh\n([^`]*)```")
                .Sum(block => block.Groups[1].Value.Count(c => c == '\n')) <= 10
        );
        await using var lab = await Lab.StartAsync(3, Ct);
        using var internet = new LabInternet(lab.Switch.Neighbour);
        await internet.StartAcmeAsync(Ct);
        await PrepareAsync(lab, internet, await internet.StartGiteaAsync(Ct));

        var create = Guide.ReadScript(Tutorial, "Create the cluster");
        Assert.Contains("3 managers", await RunAsync(create), StringComparison.Ordinal);
        await RunAsync("gantry cluster update --down-after 1m");
        await RunAsync(Guide.ReadScript(Tutorial, "Deploy from git"));
        var root = _home.Write("root.pem", await internet.ReadAcmeRootAsync(Ct));
        var headers =
            $"curl -sS -D - -o /dev/null --cacert {root} --connect-to ::$THREE: https://shop.$DOMAIN 2>&1 || true";
        await WaitForAsync(headers, "x-config: 1");

        await RunAsync("gantry source update shop --status-token-file ../token");
        var status =
            $"curl -sS --cacert {internet.CertificateFile} -H \"Authorization: token $(cat {_home.GetPath("token")})\" https://{LabInternet.Address}:3000/api/v1/repos/ana/shop/commits/main/status";
        await WaitForAsync(status, "\"state\":\"success\"");
        Assert.Contains("\"context\":\"gantry/shop\"", await RunAsync(status), StringComparison.Ordinal);

        // A second run changes nothing.
        var containers = ListContainers(lab);
        Assert.DoesNotMatch("copied|join ", await RunAsync(create.Split('\n')[0]));
        Assert.Empty(containers.Except(ListContainers(lab)));

        await using var orders = new OrderWriter(
            lab.Switch.Neighbour,
            lab.Machines[2],
            await File.ReadAllTextAsync(root, Ct),
            "shop.example.com"
        );
        await RunAsync(Guide.ReadScript(Tutorial, "Push a change"));
        await WaitForAsync("gantry deployment ls", "Change a header");
        await RestartLeaderAsync();
        await WaitForAsync("gantry source ls", " current ");
        await WaitForAsync(headers, "x-config: 2");

        var mistake = Guide.ReadBlocks(Tutorial, "Push a mistake", "sh");
        await RunAsync(mistake[0]);
        await WaitForAsync(mistake[1], " failed ");
        await WaitForAsync(status, "\"state\":\"failure\"");
        Assert.Contains("release_failed", await RunAsync("gantry conditions || true"), StringComparison.Ordinal);
        await orders.StopAsync();
        Assert.Equal("", orders.LastFailure);

        const string Count =
            "until psql -h 127.0.0.1 -p 15432 -U postgres shop -Atc 'select count(*) from orders' >count; do kill -0 $!; sleep 1; done";
        var counted = await RunAsync(
            $"{Guide.ReadScript(Tutorial, "Open the database").Trim().Replace("gantry", "\"$0\"", StringComparison.Ordinal)} >/dev/null & {Count}; kill $!; cat count"
        );
        Assert.NotEmpty(orders.Acknowledged);
        Assert.Equal($"{orders.Acknowledged.Count}", counted.Trim());
    }

    private static List<string> ListContainers(Lab lab) =>
        [
            .. lab
                .Machines.SelectMany(machine => machine.Engine.Running())
                .Where(container => !container.Name.Contains("report", StringComparison.Ordinal))
                .Select(container => container.Id),
        ];

    private static string GetSample([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(here, "../../../../samples/shop"));

    private async Task PrepareAsync(Lab lab, LabInternet internet, string token)
    {
        foreach (var machine in lab.Machines)
        {
            _servers.Add(
                await SshServer.StartAsync(
                    machine,
                    Ct,
                    $"GANTRY_ACME_DIRECTORY={LabInternet.AcmeDirectory} GANTRY_ELECTION_TIMEOUT=2s"
                )
            );
            await _servers[^1]
                .RunScriptAsync(
                    $"cat {internet.CertificateFile} >>/etc/ssl/certs/ca-certificates.crt; echo nameserver {LabInternet.Address} >/etc/resolv.conf",
                    Ct
                );
            await _servers[^1].EnableUfwAsync(Ct);
        }

        _home.Write("token", token);
        _home.Write("dns.env", internet.DnsVariables);
        _home.Write(".gitconfig", "[user]\nname = Ana\nemail = ana@example.com\n[init]\ndefaultBranch = main\n");
        _laptop = new GantryCommand(_home.FullPath)
        {
            Network = lab.Switch.Neighbour,
            ["PATH"] =
                $"{await SshServer.CreateClientAsync(_servers, Ct)}:{Environment.GetEnvironmentVariable("PATH")}",
            ["GIT_SSL_CAINFO"] = internet.CertificateFile,
            ["ONE"] = lab.Machines[0].Address,
            ["TWO"] = lab.Machines[1].Address,
            ["THREE"] = lab.Machines[2].Address,
            ["REPOSITORY"] = LabInternet.Repository,
            ["DOMAIN"] = "example.com",
            ["PGPASSWORD"] = RandomStack.CreateName("password"),
        };
        await HostTool.RunAsync(Ct, "cp", "-r", GetSample(), _home.GetPath("shop"));
        await RunAsync(
            $"git init -q; git remote add origin {LabInternet.Repository.Replace("//", $"//ana:{token}@", StringComparison.Ordinal)}"
        );
    }

    // As systemd would, after a crash.
    private async Task RestartLeaderAsync()
    {
        var leader =
            Regex
                .Match(
                    await RunAsync("gantry cluster status"),
                    @"^m(\d) +leader",
                    RegexOptions.Multiline | RegexOptions.IgnoreCase
                )
                .Groups[1]
                .Value[0] - '1';
        var (role, name) = leader == 0 ? ("server", "gantry") : ("worker", "gantry-worker");
        await _servers[leader]
            .RunScriptAsync(
                $"id=$(cat /run/{name}.pid); cp /proc/$id/environ /run/environ; kill -9 $id; sleep 1; setsid xargs -0a /run/environ sh -c 'exec env -i \"$@\" /usr/local/bin/gantry {role}' sh >>/var/log/{name}.log 2>&1 </dev/null &",
                Ct
            );
    }

    private async Task<string> RunAsync(string script)
    {
        // A development build has many files, so the machines get a script that runs it.
        if (GantryBinary.IsDebugBuild)
            script = script.Replace(
                "cluster init",
                $"cluster init --binary {_home.Write("gantry", $"#!/bin/sh\nexec {GantryBinary.Path} \"$@\"\n")}",
                StringComparison.Ordinal
            );
        var outcome = await _laptop.RunScriptAsync($"cd shop\n{script}", Ct);
        TestContext.Current.TestOutputHelper?.WriteLine($"$ {script}\n{outcome.Output}{outcome.Errors}");
        if (outcome.ExitCode != 0)
            Assert.Fail($"{script}\n{outcome}\n{await ReadLogsAsync()}");
        return outcome.Output;
    }

    private Task<TimeSpan> WaitForAsync(string script, string text)
    {
        CommandOutcome? last = null;
        return Eventually.HoldsAsync(
            async ct =>
                (last = await _laptop.RunScriptAsync($"sleep 0.5; {script}", ct)).Output.Contains(
                    text,
                    StringComparison.OrdinalIgnoreCase
                ),
            Eventually.StartTimeout,
            async () => $"'{script}' prints '{text}': {last}\n{await ReadLogsAsync()}",
            Ct
        );
    }

    private async Task<string> ReadLogsAsync() =>
        string.Join(
            '\n',
            await Task.WhenAll(
                _servers.Select(server => server.RunScriptAsync("tail -n 15 /var/log/gantry*.log || true", Ct))
            )
        );
}
