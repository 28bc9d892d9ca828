using Gantry.SystemTests.Labs;

namespace Gantry.SystemTests.Setup;

/// <summary>A server that gets its certificate and its first credentials from files.</summary>
public sealed class UnattendedSetUpTests
{
    private const string Issue =
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=gantry -addext subjectAltName=DNS:gantry.example.com -out tls.pem -keyout tls.key";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Curl_uses_the_given_certificate_token_and_user_and_a_renewal_needs_no_restart()
    {
        await using var cluster = new ManagerCluster(lab: null, size: 2, Ct);
        var node = cluster.Nodes[0];
        await cluster.RunAsync(
            node,
            $"{Issue}; cp tls.pem first.pem; openssl rand -hex 32 > token; echo 'correct horse battery' > password"
        );
        node.Options =
        [
            $"--tls-cert={node.Folder}/tls.pem",
            $"--tls-key={node.Folder}/tls.key",
            "--admin-user=ann",
            $"--admin-password-file={node.Folder}/password",
            $"--admin-token-file={node.Folder}/token",
        ];

        // The second node joins by the cluster CA.
        await cluster.StartAsync();

        await cluster.RunAsync(node, Request("first.pem"));
        await cluster.RunAsync(
            node,
            $"unset GANTRY_HOST; export GANTRY_CONFIG={node.ConfigPath}; gantry login {node.Address} -u ann --password-stdin < password; gantry user ls"
        );

        await cluster.RunAsync(node, "echo damaged > tls.key");
        await cluster.WaitUntilAsync(
            async () =>
            {
                await cluster.RunAsync(node, Request("first.pem"));
                return node.Process.Log.Contains("the previous one stays in use", StringComparison.Ordinal);
            },
            "the damaged key is reported"
        );
        await cluster.RunAsync(node, Issue);
        await cluster.WaitUntilAsync(
            async () => (await node.Admin.RunScriptAsync(Request("tls.pem"), Ct)).ExitCode == 0,
            "the new certificate is used"
        );

        string Request(string trusted)
        {
            var host = $"gantry.example.com:{new Uri(node.Address).Port}";
            return $"curl -fsS --noproxy '*' --cacert {trusted} --resolve {host}:127.0.0.1 -H \"Authorization: Bearer $(cat token)\" https://{host}/v1/users";
        }
    }
}
