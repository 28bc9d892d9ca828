using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Testing;

/// <summary>
/// Debian's <c>pebble</c>: an ACME server that validates challenges, with a DNS server that resolves every name to this
/// machine.
/// </summary>
internal sealed class AcmeServer : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gt-acme-");
    private readonly IReadOnlyList<int> _ports = Ports.FindFree(4);
    private readonly List<Process> _processes = [];

    public AcmeServer()
    {
        using var keyPair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        var request = new CertificateRequest("CN=pebble", keyPair, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var created = request.CreateSelfSigned(
            TimeProvider.System.GetUtcNow().AddDays(-1),
            TimeProvider.System.GetUtcNow().AddDays(1)
        );
        File.WriteAllText(CertificateFile, created.ExportCertificatePem());
        File.WriteAllText(Path.Combine(_folder.FullName, "key.pem"), keyPair.ExportPkcs8PrivateKeyPem());
    }

    public string Address => $"https://127.0.0.1:{_ports[0]}/dir";

    /// <summary>What clients must trust to reach the server.</summary>
    public string CertificateFile => Path.Combine(_folder.FullName, "cert.pem");

    /// <summary>The environment of a server that obtains its certificates here.</summary>
    public IReadOnlyDictionary<string, string> Variables =>
        new Dictionary<string, string>
        {
            ["GANTRY_ACME_DIRECTORY"] = Address,
            ["GANTRY_ACME_CA"] = CertificateFile,
            ["GANTRY_ACME_EMAIL"] = "ann@example.com",
        };

    /// <summary>The command prefix that enters the server's network namespace. Set it before starting.</summary>
    public IReadOnlyList<string> Enter { get; set; } = [];

    /// <summary>
    /// Starts the server and waits until it listens, because a client that cannot connect retries only after a minute.
    /// </summary>
    /// <param name="httpPort">The port for HTTP challenges. Pass 1 for a port with no listener.</param>
    /// <param name="tlsPort">Like <paramref name="httpPort"/>, for TLS challenges.</param>
    /// <param name="address">The address that every name resolves to.</param>
    public async Task StartAsync(int httpPort, int tlsPort, CancellationToken ct, string address = "127.0.0.1")
    {
        var config = new JsonObject
        {
            ["pebble"] = new JsonObject
            {
                ["listenAddress"] = $"127.0.0.1:{_ports[0]}",
                ["managementListenAddress"] = $"127.0.0.1:{_ports[1]}",
                ["certificate"] = CertificateFile,
                ["privateKey"] = Path.Combine(_folder.FullName, "key.pem"),
                ["httpPort"] = httpPort,
                ["tlsPort"] = tlsPort,
            },
        };
        var file = Path.Combine(_folder.FullName, "config.json");
        await File.WriteAllTextAsync(file, config.ToJsonString(), ct);

        // Newer releases have renamed the option.
        var dnsOption = (await HostTool.TryRunAsync(ct, "pebble-challtestsrv", "-h")).Errors.Contains(
            "-dns01",
            StringComparison.Ordinal
        )
            ? "-dns01"
            : "-dnsserver";
        Run(
            "pebble-challtestsrv",
            "-defaultIPv4",
            address,
            "-defaultIPv6",
            "",
            dnsOption,
            $"127.0.0.1:{_ports[2]}",
            "-http01",
            "",
            "-https01",
            "",
            "-tlsalpn01",
            "",
            "-management",
            $"127.0.0.1:{_ports[3]}"
        );
        Run("pebble", "-config", file, "-dnsserver", $"127.0.0.1:{_ports[2]}");
        foreach (var port in new[] { _ports[0], _ports[2] })
            await Eventually.HoldsAsync(
                token => ListensAsync(port, token),
                Eventually.WaitTimeout,
                () => Task.FromResult($"something listens on port {port}"),
                ct
            );
    }

    /// <returns>A file with the root of the certificates that it issues, which is new at each start.</returns>
    public async Task<string> SaveRootAsync(CancellationToken ct)
    {
        var file = Path.Combine(_folder.FullName, "root.pem");
        await HostTool.RunAsync(
            ct,
            [
                .. Enter,
                "curl",
                "-fsS",
                "--noproxy",
                "*",
                "--cacert",
                CertificateFile,
                "-o",
                file,
                $"https://127.0.0.1:{_ports[1]}/roots/0",
            ]
        );
        return file;
    }

    public void Dispose()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        _folder.Delete(recursive: true);
    }

    private async Task<bool> ListensAsync(int port, CancellationToken ct) =>
        (await HostTool.RunAsync(ct, [.. Enter, "ss", "-Hltn", $"sport = :{port}"])).Length > 0;

    private void Run(string program, params string[] arguments)
    {
        string[] command = [.. Enter, program, .. arguments];

        // Pebble rejects some nonces, as ACME allows. By default it also waits up to 15 s before a validation.
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            Environment = { ["PEBBLE_VA_NOSLEEP"] = "1" },
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        var process = Process.Start(start) ?? throw new InvalidOperationException($"{program} was not started.");
        process.OutputDataReceived += (_, _) => { };
        process.ErrorDataReceived += (_, _) => { };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        _processes.Add(process);
    }
}
