using System.Text.RegularExpressions;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Ingress;

/// <summary>Clients and test suites of other projects, through the ingress to real servers.</summary>
public sealed class IngressClientTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-clients-");
    private readonly int _port = Ports.FindFree();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_WebDAV_suite_litmus_gives_the_same_results_as_through_Caddy()
    {
        await using var server = await StartRcloneAsync("webdav");
        await using var proxies = await ReferenceProxies.StartAsync(_port, Ct);

        var expected = await RunLitmusAsync(proxies.Caddy);

        Assert.Equal(expected, await RunLitmusAsync(proxies.Gantry));
        Assert.True(
            expected.Count(line => line.EndsWith("pass", StringComparison.Ordinal)) > 50,
            string.Join('\n', expected)
        );

        // Its messages contain the port.
        async Task<List<string>> RunLitmusAsync(int port)
        {
            var output = await RunScriptAsync(
                $"curl -s -X MKCOL http://127.0.0.1:{port}/{port}; litmus -k http://127.0.0.1:{port}/{port}/ || true"
            );
            return [.. Regex.Matches(output, @"\d+\. \w+\.* (pass|FAIL|SKIPPED|WARNING)").Select(match => match.Value)];
        }
    }

    [Fact]
    public async Task Signed_S3_requests_with_unusual_keys_pass_as_through_Caddy()
    {
        await using var server = await StartRcloneAsync("s3", "--auth-key", "access,secret");
        await using var proxies = await ReferenceProxies.StartAsync(_port, Ct);
        await RunScriptAsync(
            """
            mkdir -p sent/folder; cd sent
            for name in 'a b' 'a+b' '100%' 'a%2Fb' 'grün' 'a?b#c' 'a=b&c;d' '[1]{2}|^' "it's" folder/.dot; do echo "$name" >"$name"; done
            head -c 12M /dev/urandom >multipart
            """
        );

        foreach (var port in (int[])[proxies.Caddy, proxies.Gantry])
        {
            await RunScriptAsync(
                $"""
                export RCLONE_S3_ENDPOINT=http://127.0.0.1:{port} RCLONE_S3_PROVIDER=Rclone RCLONE_S3_UPLOAD_CUTOFF=5M
                export RCLONE_S3_ACCESS_KEY_ID=access RCLONE_S3_SECRET_ACCESS_KEY=secret RCLONE_RETRIES=1 RCLONE_LOW_LEVEL_RETRIES=1
                rclone copy sent :s3:bucket-{port}
                rclone copy :s3:bucket-{port} received-{port}
                diff -r sent received-{port}
                ! RCLONE_S3_SECRET_ACCESS_KEY=wrong rclone ls :s3:bucket-{port}
                """
            );
        }
    }

    [Fact]
    public async Task The_plain_port_speaks_HTTP2_and_the_TLS_port_resumes_sessions_and_has_no_CBC_cipher()
    {
        await using var server = await StartRcloneAsync("webdav");
        await using var proxies = await ReferenceProxies.StartAsync(_port, Ct);
        var curl = "curl -sk -o /dev/null -w '%{http_code} %{http_version}\\n'";
        var secure = $"--resolve localhost:{proxies.GantryTls}:127.0.0.1 https://localhost:{proxies.GantryTls}/";

        var output = await RunScriptAsync(
            $"""
            {curl} --http2-prior-knowledge http://127.0.0.1:{proxies.Gantry}/
            {curl} --tlsv1.3 {secure}
            for session in -sess_out -sess_in; do
              printf 'GET / HTTP/1.0\r\n\r\n' | openssl s_client -connect 127.0.0.1:{proxies.GantryTls} -servername localhost -ign_eof $session session |
                grep -Eo '^(New|Reused), TLSv1.3'
            done
            {curl} --tls-max 1.2 {secure}
            {curl} --tls-max 1.2 --ciphers 'ALL:!AESGCM:!CHACHA20' {secure} || true
            """
        );

        Assert.Equal(["200 2", "200 2", "New, TLSv1.3", "Reused, TLSv1.3", "200 2", "000 0"], output.Split('\n'));
    }

    private Task<ProxyProcess> StartRcloneAsync(params string[] arguments)
    {
        Assert.SkipUnless(
            File.Exists(SearchPath.Resolve("rclone")),
            "This test needs rclone, which ./dev gets with micromamba."
        );
        var served = _folder.CreateSubdirectory("served").FullName;
        return ProxyProcess.StartAsync(
            "rclone",
            ["serve", .. arguments, served, "--addr", $"127.0.0.1:{_port}"],
            _port,
            "localhost",
            Ct
        );
    }

    private Task<string> RunScriptAsync(string script) =>
        HostTool.RunAsync(Ct, "env", "-C", _folder.FullName, "bash", "-ec", script);
}
