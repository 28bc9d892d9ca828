using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Compose;

/// <summary>A stack that follows a repository on a real sshd.</summary>
public sealed class GitOverSshTests
{
    [Fact]
    public async Task Only_the_server_with_the_pinned_key_is_followed_and_the_page_says_so()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct);
        var (lab, server) = (cluster.Lab, cluster.Server);
        await using var ssh = await SshServer.StartAsync(lab.Machines[0], ct);
        var client = new GantryCommand(server.Folder) { ["GANTRY_HOST"] = $"unix://{server.SocketPath}" };
        await File.WriteAllTextAsync($"{ssh.Home}/compose.yaml", Composes.Shell("sleep 1d"), ct);

        var outcome = await client.RunScriptAsync(
            $$"""
            fails() { if "$@" 2>error; then exit 1; fi; }
            follow() { gantry deploy shop --git root@{{lab.Machines[
                0
            ].Address}}:{{ssh.Home}} --git-key-file {{ssh.Identity}} "$@"; }
            (cd {{ssh.Home}}; git init -q; git add compose.yaml; git -c user.name=Ana -c user.email=ana@example.com commit -qm first)

            fails follow; grep -qF '{{ssh.Fingerprint}}' error
            fails follow --git-host-key "$(ssh-keygen -lf {{ssh.Identity}} | cut -d' ' -f2)"
            cp {{ssh.Identity}} private; cp {{ssh.Identity}}.pub {{ssh.Identity}}
            fails follow --git-host-key '{{ssh.Fingerprint}}'; grep -qF 'private key' error
            sed 's/$/\r/' private >{{ssh.Identity}}
            follow --git-host-key '{{ssh.Fingerprint}}'
            cat private >{{ssh.Identity}}
            gantry source sync shop

            cp {{ssh.Identity}} {{ssh.Home}}/host; rm {{ssh.Home}}/host.pub
            fails gantry source sync shop; cat error
            """,
            ct
        );

        Assert.Contains("host key is not the pinned one", outcome.ExpectSuccess().Output, StringComparison.Ordinal);

        (await client.RunAsync(ct, "source", "pause", "shop")).ExpectSuccess();
        await using var browser = await PageBrowser.StartAsync(lab.Switch.Neighbour, ct);
        await browser.VisitAsync(server, ct);
        await browser.CreateUserAsync();
        await browser.OpenAsync("stacks/shop?tab=settings");
        await browser.Page.GetByRole(AriaRole.Button, new() { Name = "Resume following" }).ClickAsync();
        await browser.Page.GetByText("host key is not the pinned one").First.WaitForAsync();
        Assert.Empty(await browser.InspectAsync("source"));
    }
}
