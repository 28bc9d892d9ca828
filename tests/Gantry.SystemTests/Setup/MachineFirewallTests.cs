using Gantry.Host.Files;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Setup;

/// <summary><c>gantry cluster init</c> on machines with the firewall that their provider has set up.</summary>
public sealed class MachineFirewallTests : IAsyncLifetime
{
    /// <summary>Allows only SSH, like the Ubuntu images of Oracle Cloud.</summary>
    private const string SavedRules = """
        *filter
        :INPUT ACCEPT [0:0]
        -A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
        -A INPUT -i lo -j ACCEPT
        -A INPUT -p tcp -m tcp --dport 22 -j ACCEPT
        -A INPUT -j REJECT --reject-with icmp-host-prohibited
        COMMIT
        """;

    private const string LoadSavedRules = "iptables -F INPUT; iptables-restore --noflush </etc/iptables/rules.v4";

    private readonly WorkFolder _home = new("laptop");
    private Lab _lab = null!;
    private SshServer _server = null!;
    private GantryCommand _laptop = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _lab = await Lab.StartAsync(1, Ct);
        _server = await SshServer.StartAsync(_lab.Machines[0], Ct);
        _laptop = new GantryCommand(_home.FullPath)
        {
            Network = _lab.Switch.Neighbour,
            ["PATH"] = $"{await SshServer.CreateClientAsync([_server], Ct)}:/usr/bin",
        };
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _lab.DisposeAsync();
        _home.Dispose();
    }

    [Theory]
    [InlineData(true)]
    // As on Windows. The refused connection is repeated after half a minute.
    [InlineData(false)]
    public async Task A_limit_on_SSH_connections_does_not_stop_it(bool canShare)
    {
        await _server.EnableUfwAsync(Ct);
        await _server.RunScriptAsync("ufw limit 22/tcp", Ct);

        await InitAsync(canShare ? [] : ["--ssh-option", "ControlPath=none"]);

        var refused = await _server.RunScriptAsync("iptables -vnxL ufw-user-limit | awk '/REJECT/ { print $1 }'", Ct);
        Assert.Equal(canShare, refused == "0");
        Assert.Matches(@"6443/tcp on gantry\+ +ALLOW", await _server.RunScriptAsync("ufw status", Ct));
        Assert.DoesNotContain(
            ":22 ",
            await _lab.Switch.RunAsync(Ct, "ss", "-tn", "state", "established"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Saved_iptables_rules_get_the_ports_once_and_keep_them_after_a_boot()
    {
        await _server.RunScriptAsync(
            $"mkdir -p /etc/iptables; echo '{SavedRules}' >/etc/iptables/rules.v4; {LoadSavedRules}",
            Ct
        );

        await InitAsync([]);

        var rules = await _server.RunScriptAsync("iptables -S INPUT", Ct);
        Assert.EndsWith("-j REJECT --reject-with icmp-host-prohibited", rules, StringComparison.Ordinal);
        await InitAsync([]);
        Assert.Equal(rules, await _server.RunScriptAsync("iptables -S INPUT", Ct));
        Assert.Equal(rules, await _server.RunScriptAsync($"{LoadSavedRules}; iptables -S INPUT", Ct));
    }

    private async Task InitAsync(string[] options)
    {
        var binary = _home.Write("gantry", $"#!/bin/sh\nexec {GantryBinary.Path} \"$@\"\n");
        string[] init = ["cluster", "init", $"root@{_lab.Machines[0].Address}", "--binary", binary];
        (await _laptop.RunAsync(Ct, [.. init, "--host-key", _server.Fingerprint, .. options])).ExpectSuccess();
        (await _laptop.RunAsync(Ct, "node", "ls")).ExpectSuccess();
    }
}
