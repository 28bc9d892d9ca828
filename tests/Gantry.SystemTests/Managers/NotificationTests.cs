using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Gantry.Cli.Output;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Managers;

/// <summary>Messages from real managers to real receivers.</summary>
public sealed class NotificationTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_guide_works_and_a_message_outlives_a_failing_receiver_a_failover_and_a_lost_quorum()
    {
        await using var receiver = new WebhookReceiver();
        await receiver.StartAsync(Ct);
        await using var cluster = new ManagerCluster(lab: null, size: 3, Ct);
        await cluster.StartAsync();
        var leader = await cluster.WaitForManagersAsync(cluster.Nodes[0], 3);
        var others = cluster.Nodes.Where(node => node != leader).ToList();
        await cluster.RunAsync(
            leader,
            $"""
            gantry notification add a-slow {receiver.Url}/slow; gantry notification test a-slow >/dev/null 2>&1 &
            HOOK={receiver.Url}/hook
            gantry cluster update --name prod
            {Guide.ReadScript("monitoring.md", "Add a notification channel")}
            {Guide.ReadScript("monitoring.md", "Silence alerts")}
            for type in slack ntfy heartbeat; do echo {receiver.Url}/$type | gantry notification add $type - --type $type; done
            gantry notification test slack; gantry notification test ntfy; gantry notification rm a-slow
            """
        );

        var test = Assert.Single(receiver.List("/hook"));
        var secret = await File.ReadAllTextAsync(Path.Combine(leader.Folder, "signing-secret"), Ct);
        var signed = Encoding.UTF8.GetBytes(
            $"{test.Headers["webhook-id"]}.{test.Headers["webhook-timestamp"]}.{test.Body}"
        );
        var signature = HMACSHA256.HashData(Convert.FromBase64String(secret["whsec_".Length..]), signed);
        Assert.Equal($"v1,{Convert.ToBase64String(signature)}", test.Headers["webhook-signature"]);
        Assert.StartsWith(
            "*Test of",
            $"{JsonNode.Parse(receiver.List("/slack")[0].Body)?["text"]}",
            StringComparison.Ordinal
        );
        Assert.Equal("Test of channel ntfy (cluster prod)", receiver.List("/ntfy")[0].Headers["Title"]);
        await cluster.WaitUntilAsync(() => receiver.List("/heartbeat").Count > 0, "a heartbeat arrives");

        receiver.Status = 500;
        var refused = await leader.Admin.RunAsync(Ct, "notification", "test", "ops");
        Assert.Contains("status 500", refused.Expect(ExitCode.Error).Errors, StringComparison.Ordinal);
        await leader.Process.KillAsync(Ct);
        receiver.Status = 200;
        await cluster.WaitUntilAsync(() => Count("test", isResolved: false) >= 2, "the next leader sends the message");

        await others[0].Process.KillAsync(Ct);
        await cluster.WaitUntilAsync(() => Count("quorum_lost", isResolved: false) == 1, "the lost quorum is reported");
        others[0].Start();
        await cluster.WaitUntilAsync(() => Count("quorum_lost", isResolved: true) >= 1, "its end is reported");
        await cluster.WaitUntilAsync(() => Count("node_down", isResolved: false) == 1, "the dead manager is reported");

        int Count(string kind, bool isResolved) =>
            receiver
                .List("/hook")
                .Select(request => JsonNode.Parse(request.Body))
                .Count(body => $"{body?["alert"]?["kind"]}" == kind && (bool?)body?["isResolved"] == isResolved);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Mail_reaches_a_real_server_and_a_password_is_only_sent_with_TLS(bool hasTls)
    {
        Assert.SkipUnless(
            (await HostTool.TryRunAsync(Ct, "sh", "-c", "command -v mailpit")).ExitCode == 0,
            "mailpit is missing: `./dev install test` needs micromamba for it."
        );
        var (smtp, web) = ($"127.0.0.1:{Ports.FindFree()}", $"127.0.0.1:{Ports.FindFree()}");
        await using var cluster = new ManagerCluster(lab: null, size: 1, Ct);
        var node = cluster.Nodes[0];
        var (certificate, key) = ($"{node.Folder}/mail.pem", $"{node.Folder}/mail.key");
        await cluster.RunAsync(
            node,
            $"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=mail -addext subjectAltName=IP:127.0.0.1 -keyout {key} -out {certificate} 2>&1"
        );
        node.Variables["SSL_CERT_FILE"] = certificate;
        using var mailpit = Process.Start(
            "mailpit",
            [
                "--quiet",
                "--disable-version-check",
                "--smtp-disable-rdns",
                "--smtp-auth-accept-any",
                "--smtp-allowed-recipients=^ops@",
                .. hasTls
                    ? ["--smtp-tls-cert", certificate, "--smtp-tls-key", key]
                    : (string[])["--smtp-auth-allow-insecure"],
                "--smtp",
                smtp,
                "--listen",
                web,
                "--database",
                $"{node.Folder}/mail.db",
            ]
        );
        try
        {
            await cluster.FoundAsync();
            const string Addresses = "--type mail --from gantry@example.test --to ops@example.test";
            var inbox = await cluster.RunAsync(
                node,
                $"""
                curl -fs --retry 30 --retry-delay 1 --retry-all-errors http://{web}/readyz
                gantry notification add open smtp://{smtp} {Addresses}; gantry notification test open
                gantry notification add login smtp://ann:secret@{smtp} {Addresses}; {(
                    hasTls ? "" : "!"
                )} gantry notification test login || exit 1
                gantry notification add two smtp://{smtp} --to left@example.test {Addresses}
                gantry notification test two 2>&1 && exit 1
                curl -fs http://{web}/api/v1/messages
                """
            );

            Assert.Contains("[Gantry] Test of channel open", inbox, StringComparison.Ordinal);
            Assert.Contains("[Gantry] Test of channel two", inbox, StringComparison.Ordinal);
            Assert.Contains("refused left@example.test", inbox, StringComparison.Ordinal);
            Assert.Equal(hasTls, inbox.Contains("channel login", StringComparison.Ordinal));
        }
        finally
        {
            mailpit.Kill();
            await mailpit.WaitForExitAsync(Ct);
        }
    }
}
