using Gantry.Cli.Output;
using Gantry.Host.Files;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Setup;

/// <summary><c>gantry cluster init</c> on a bad day, through a real sshd. <see cref="Data.TutorialTests"/> has the good one.</summary>
public sealed class ClusterInitTests
{
    // The laptop reaches the machines at these addresses. The machines neither have them nor reach them, or anything else.
    private const string One = "root@203.0.113.1";
    private const string Two = "root@203.0.113.2";
    private const string Nat = """
        ip route add 203.0.113.0/24 dev switch
        iptables -t nat -A OUTPUT -d 203.0.113.0/24 -j NETMAP --to 10.99.0.0/24
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Machines_behind_NAT_become_a_cluster_once_each_reported_cause_is_removed()
    {
        await using var lab = await Lab.StartAsync(2, Ct);
        await using var one = await SshServer.StartAsync(lab.Machines[0], Ct);
        await using var two = await SshServer.StartAsync(lab.Machines[1], Ct);
        await lab.Switch.RunAsync(Ct, "sh", "-ec", Nat);
        await one.EnableUfwAsync(Ct);
        using var home = new WorkFolder("laptop");
        var binary = home.Write("gantry", $"#!/bin/sh\nexec {GantryBinary.Path} \"$@\"\n");
        var laptop = new GantryCommand(home.FullPath)
        {
            Network = lab.Switch.Neighbour,
            ["PATH"] = $"{await SshServer.CreateClientAsync([one, two], Ct)}:/usr/bin",
        };

        await two.RunScriptAsync("install -D /dev/null /var/lib/snapd/snap/bin/docker", Ct);
        var snap = (await InitAsync(One, Two)).Expect(ExitCode.Error);
        Assert.Contains($"{Two} has Docker from snap", snap.Errors, StringComparison.Ordinal);
        Assert.Equal("", await one.InsideAsync(Ct, "ls", "/usr/local/bin"));
        await two.RunScriptAsync("rm -r /var/lib/snapd", Ct);

        using (var rival = await lab.Machines[0].Network.BindAsync("0.0.0.0"))
        {
            rival.Listen();
            var taken = (await InitAsync(One, Two, "--setting", $"api-listen={rival.LocalEndPoint}")).Expect(
                ExitCode.Error
            );
            Assert.Matches(
                $"(?s){One}: could not start the server.*{rival.LocalEndPoint}.*run the same command again",
                taken.Errors
            );
        }

        // The setting of the first run still applies.
        var done = (await InitAsync(One, Two)).ExpectSuccess().Output;
        Assert.Contains("Web UI: https://203.0.113.1:4001/", done, StringComparison.Ordinal);
        Assert.Matches(
            @"(?s)== \S+\.1 .*binary  already up to date.*config  kept.*ready   m2 .* at 10\.99\.0\.2\n",
            done
        );
        Assert.Matches("m1 +Ready.*\n.*m2 +Ready", (await laptop.RunAsync(Ct, "node", "ls")).ExpectSuccess().Output);
        Assert.DoesNotMatch(@"\b4000/tcp", await one.RunScriptAsync("ufw status", Ct));

        for (var rotation = 0; rotation < 2; rotation++)
            (await laptop.RunAsync(Ct, "ca", "rotate")).ExpectSuccess();
        (await InitAsync(One, Two)).ExpectSuccess();

        var swapped = (await InitAsync(Two, One)).Expect(ExitCode.Conflict);
        Assert.Contains($"{Two} is a node of a cluster already", swapped.Errors, StringComparison.Ordinal);

        Task<CommandOutcome> InitAsync(params string[] arguments) =>
            laptop.RunAsync(
                Ct,
                [
                    "cluster",
                    "init",
                    "--binary",
                    binary,
                    "--host-key",
                    one.Fingerprint,
                    "--host-key",
                    two.Fingerprint,
                    .. arguments,
                ]
            );
    }
}
