using System.Diagnostics;
using System.Globalization;
using System.Net;
using Gantry.Host.Files;
using Gantry.Model.Ingress;
using Gantry.Wire;

namespace Gantry.SystemTests.Ingress;

/// <summary>A proxy on this machine, from its first answer until it is told to end.</summary>
internal sealed class ProxyProcess : IAsyncDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly Process _process;

    private ProxyProcess(Process process) => _process = process;

    /// <summary>Starts Gantry's ingress alone, with the configuration that a worker would give it.</summary>
    /// <param name="folder">The folder for the ingress's files and access log.</param>
    public static async Task<ProxyProcess> StartGantryAsync(
        string binary,
        DirectoryInfo folder,
        IngressConfig config,
        (int Http, int Https) ports,
        CancellationToken ct
    )
    {
        var runtime = new IngressRuntimeFolder(folder.CreateSubdirectory("i").FullName);
        await File.WriteAllBytesAsync(runtime.Config, JsonWithoutDefaults.WriteBytes(config), ct);
        IngressRuntimeFolder.ReplaceLink(runtime.Program, binary);
        string[] arguments =
        [
            "ingress",
            "keep",
            "--folder",
            runtime.Path,
            "--owner",
            folder.FullName,
            "--http",
            $"127.0.0.1:{ports.Http}",
            "--https",
            $"127.0.0.1:{ports.Https}",
        ];
        return await StartAsync(
            binary,
            arguments,
            ports.Http,
            config.Services[0].Routes[0].Hosts is [var host, ..] ? host : "localhost",
            ct
        );
    }

    /// <summary>Starts Caddy with these sites, and a certificate that it shows for <c>localhost</c>.</summary>
    /// <param name="host">The host name of a site that responds over plain HTTP.</param>
    public static async Task<ProxyProcess> StartCaddyAsync(
        DirectoryInfo folder,
        string sites,
        string host,
        SelfSignedCertificate certificate,
        (int Http, int Https) ports,
        CancellationToken ct
    )
    {
        var (pem, file) = (Path.Combine(folder.FullName, "caddy.pem"), Path.Combine(folder.FullName, "Caddyfile"));
        await File.WriteAllTextAsync(pem, certificate.Chain + certificate.Key, ct);
        var text = $$"""
            {
              admin off
              auto_https off
              default_sni localhost
              grace_period 1s
            }
            https://localhost:{{ports.Https}} {
              tls {{pem}} {{pem}}
            }
            {{sites}}
            """;
        await File.WriteAllTextAsync(file, text, ct);
        return await StartAsync("caddy", ["run", "--adapter", "caddyfile", "--config", file], ports.Http, host, ct);
    }

    /// <summary>Starts nginx with the settings that its documentation gives for a reverse proxy.</summary>
    public static async Task<ProxyProcess> StartNginxAsync(
        DirectoryInfo folder,
        int port,
        int servicePort,
        CancellationToken ct
    )
    {
        var file = Path.Combine(folder.FullName, "nginx.conf");
        var temporary = ((string[])["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]).Select(kind =>
            $"{kind}_temp_path {folder.FullName}/nginx;"
        );
        var text = $$"""
            daemon off;
            master_process off;
            pid {{folder.FullName}}/nginx.pid;
            events {}
            http {
              access_log off;
              {{string.Join(' ', temporary)}}
              server {
                listen 127.0.0.1:{{port}};
                location / { proxy_pass http://127.0.0.1:{{servicePort}}; proxy_http_version 1.1; }
              }
            }
            """;
        await File.WriteAllTextAsync(file, text, ct);
        return await StartAsync("nginx", ["-e", "stderr", "-c", file], port, "localhost", ct);
    }

    /// <summary>Starts a server, and waits until a request for this host gets a response from the service.</summary>
    public static async Task<ProxyProcess> StartAsync(
        string program,
        IReadOnlyList<string> arguments,
        int port,
        string host,
        CancellationToken ct
    )
    {
        var time = TimeProvider.System;
        var process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true }
        ) ?? throw new InvalidOperationException($"{program} did not start.");
        process.OutputDataReceived += (_, _) => { };
        process.ErrorDataReceived += (_, _) => { };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        var started = new ProxyProcess(process);
        using var http = new HttpClient();
        for (
            var since = time.GetTimestamp();
            !await AnswersAsync(http, port, host, ct);
            await Task.Delay(Pause, time, ct)
        )
        {
            if (!process.HasExited && time.GetElapsedTime(since) < WaitTimeout)
                continue;
            await started.DisposeAsync();
            throw new InvalidOperationException($"{program} does not answer.");
        }

        return started;
    }

    /// <summary>Returns the ID of the process that serves the requests of Gantry's ingress.</summary>
    public int FindChild() => ListChildren().Single();

    public IEnumerable<int> ListProcesses() => ListChildren().Prepend(_process.Id);

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            using var terminate = Process.Start("kill", ["-TERM", $"{_process.Id}"]);
            await _process.WaitForExitAsync();
        }

        _process.Dispose();
    }

    private IEnumerable<int> ListChildren() =>
        from task in Directory.GetDirectories($"/proc/{_process.Id}/task")
        from child in File.ReadAllText($"{task}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries)
        select int.Parse(child, CultureInfo.InvariantCulture);

    private static async Task<bool> AnswersAsync(HttpClient http, int port, string host, CancellationToken ct)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{port}/")
        {
            Headers = { Host = host },
        };
        try
        {
            using var response = await http.SendAsync(request, ct);
            return response.StatusCode is not HttpStatusCode.NotFound and < HttpStatusCode.InternalServerError;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
