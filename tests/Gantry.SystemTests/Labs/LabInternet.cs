using Gantry.Host.Files;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Labs;

/// <summary>
/// What a cluster finds outside: Knot with the zone example.com, Pebble, which validates against it, and Gitea. They run
/// beside the machines of a lab, at its gateway.
/// </summary>
internal sealed class LabInternet(HostNamespace network) : IDisposable
{
    public const string Address = "10.99.0.254";
    public const string AcmeDirectory = $"https://{Address}:14000/dir";
    public const string Repository = $"https://{Address}:3000/ana/shop.git";

    private readonly WorkFolder _folder = new("internet");
    private readonly List<BackgroundProgram> _programs = [];
    private readonly string _secret = Convert.ToBase64String(
        System.Security.Cryptography.RandomNumberGenerator.GetBytes(32)
    );

    /// <summary>What clients must trust to reach Pebble and Gitea.</summary>
    public string CertificateFile => _folder.GetPath("cert.pem");

    /// <summary>The env file for lego's provider <c>rfc2136</c>.</summary>
    public string DnsVariables =>
        $"DNSUPDATE_NAMESERVER={Address}\nDNSUPDATE_TSIG_KEY=acme\nDNSUPDATE_TSIG_ALGORITHM=hmac-sha256.\nDNSUPDATE_TSIG_SECRET={_secret}\nDNSUPDATE_POLLING_INTERVAL=1\n";

    public async Task StartAcmeAsync(CancellationToken ct)
    {
        Assert.SkipWhen(ProgramLocator.Find("lego") is null, "No lego in PATH: run ./dev install test.");
        var here = _folder.FullPath;
        await network.RunAsync(
            ct,
            "sh",
            "-c",
            $"cd {here}; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem -subj /CN=lab -addext subjectAltName=IP:{Address} 2>&1"
        );
        var pebble = _folder.Write(
            "pebble.json",
            $$$"""{"pebble": {"listenAddress": "{{{Address}}}:14000", "managementListenAddress": "{{{Address}}}:15000", "httpPort": 80, "tlsPort": 443, "certificate": "{{{CertificateFile}}}", "privateKey": "{{{here}}}/key.pem"}}"""
        );
        await Task.WhenAll(
            StartDnsAsync(Address, $"@ NS ns\nns A {Address}\n_acme-challenge.alias CNAME delegated", ct),
            StartAsync(
                "Listening on",
                ct,
                "env",
                "PEBBLE_VA_NOSLEEP=1",
                "PEBBLE_AUTHZREUSE=0",
                "pebble",
                "-config",
                pebble,
                "-dnsserver",
                $"{Address}:53"
            )
        );
    }

    /// <summary>Serves a version of example.com at one of the network's addresses.</summary>
    public Task StartDnsAsync(string address, string records, CancellationToken ct)
    {
        var here = Path.GetDirectoryName(
            _folder.Write($"{address}/example.com.zone", $"$TTL 1\n@ SOA ns admin 1 60 60 60 1\n{records}\n")
        );
        var settings = _folder.Write(
            $"{address}/knot.conf",
            $"""
            server:
              listen: {address}@53
              rundir: {here}
            database:
              storage: {here}
            key:
              - id: acme
                algorithm: hmac-sha256
                secret: {_secret}
            acl:
              - id: update
                key: acme
                action: [update, transfer]
            zone:
              - domain: example.com
                storage: {here}
                acl: update
            log:
              - target: stderr
                any: info

            """
        );
        return StartAsync("server started", ct, "knotd", "-c", settings);
    }

    /// <param name="record">For example <c>www.example.com 1 A 192.0.2.1</c>.</param>
    public Task AddRecordAsync(string server, string record, CancellationToken ct) =>
        network.RunAsync(
            ct,
            "knsupdate",
            "-y",
            $"hmac-sha256:acme:{_secret}",
            _folder.Write("update", $"server {server}\nzone example.com\nadd {record}\nsend\n")
        );

    /// <summary>Call it after <see cref="StartAcmeAsync"/>. The first push creates <see cref="Repository"/>, which is private.</summary>
    /// <returns>An access token of the user <c>ana</c>.</returns>
    public async Task<string> StartGiteaAsync(CancellationToken ct)
    {
        Assert.SkipWhen(
            ProgramLocator.Find("gitea") is null,
            "No gitea in PATH: it needs micromamba and ./dev install test."
        );
        var settings = _folder.Write(
            "gitea/app.ini",
            $"""
            RUN_USER = root
            I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
            [server]
            PROTOCOL = https
            ROOT_URL = https://{Address}:3000/
            CERT_FILE = {CertificateFile}
            KEY_FILE = {_folder.GetPath("key.pem")}
            DISABLE_SSH = true
            [database]
            DB_TYPE = sqlite3
            [repository]
            ENABLE_PUSH_CREATE_USER = true
            [security]
            INSTALL_LOCK = true
            [webhook]
            ALLOWED_HOST_LIST = private
            SKIP_TLS_VERIFY = true

            """
        );
        string[] gitea = ["env", "USER=root", "gitea", "--work-path", _folder.GetPath("gitea"), "--config", settings];
        await StartAsync("Listen: https", ct, [.. gitea, "web"]);
        var created = await network.RunAsync(
            ct,
            [
                .. gitea,
                "admin",
                "user",
                "create",
                "--username",
                "ana",
                "--email",
                "ana@example.com",
                "--random-password",
                "--must-change-password=false",
                "--access-token",
            ]
        );
        return created.Split('\n').First(line => line.StartsWith("Access token", StringComparison.Ordinal)).Split(' ')[
            ^1
        ];
    }

    /// <summary>Returns the root of the certificates that Pebble issues, in PEM format.</summary>
    public Task<string> ReadAcmeRootAsync(CancellationToken ct) =>
        network.RunAsync(ct, "curl", "-fsS", "--cacert", CertificateFile, $"https://{Address}:15000/roots/0");

    /// <summary>Returns all records of the zone.</summary>
    public Task<string> ReadZoneAsync(CancellationToken ct) =>
        network.RunAsync(ct, "kdig", $"@{Address}", "-y", $"hmac-sha256:acme:{_secret}", "example.com", "AXFR");

    public void Dispose()
    {
        _programs.ForEach(program => program.Dispose());
        _folder.Dispose();
    }

    private Task StartAsync(string whenReady, CancellationToken ct, params string[] command)
    {
        _programs.Add(new BackgroundProgram([.. network.EnterNetwork, .. command]));
        return _programs[^1].WaitForOutputAsync(whenReady, ct);
    }
}
