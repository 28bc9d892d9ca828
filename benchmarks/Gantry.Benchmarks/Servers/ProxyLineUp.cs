using System.Text.Json.Nodes;
using Gantry.Model.Ingress;
using Gantry.SystemTests.Ingress;

namespace Gantry.Benchmarks.Servers;

/// <summary>Starts each proxy with the same hosts, tasks and certificate. All write an access log, with a buffer if they have one.</summary>
internal sealed class ProxyLineUp(DirectoryInfo folder, AnsweringTasks tasks, int hosts)
{
    /// <summary>Also listed in the certificate, because wrk requests the name that it connects to.</summary>
    public const string ServerName = "localhost";

    private readonly SelfSignedCertificate _certificate = SelfSignedCertificate.Create(ServerName);

    private IEnumerable<(string Host, string Task)> Sites =>
        Enumerable.Range(0, hosts).Select(index => (GetHost(index), $"{tasks.GetAddress(index)}:{tasks.Port}"));

    private string Pem => field ??= Write("proxy.pem", _certificate.Chain + _certificate.Key);

    public Task<ProxyProcess> StartGantryAsync(string binary, (int Http, int Https) ports, CancellationToken ct)
    {
        var route = new IngressRoute(tasks.Port) { Tls = "bench", AllowsHttp = true };
        var services = Enumerable
            .Range(0, hosts)
            .Select(index => new IngressBackendService(
                "bench",
                $"web-{index}",
                [route with { Hosts = [GetHost(index)] }],
                [tasks.GetAddress(index)]
            ));
        var config = new IngressConfig([.. services])
        {
            Certificates =
            [
                new IngressCertificate("bench", 1, [ServerName]) { Pem = _certificate.Chain + _certificate.Key },
            ],
        };
        return ProxyProcess.StartGantryAsync(binary, folder, config, ports, ct);
    }

    public Task<ProxyProcess> StartTraefikAsync((int Http, int Https) ports, CancellationToken ct)
    {
        var (routers, services) = (new JsonObject(), new JsonObject());
        foreach (var (index, (host, task)) in Sites.Index())
        {
            routers[$"r{index}"] = JsonNode.Parse($$"""{"rule": "Host(`{{host}}`)", "service": "s{{index}}"}""");
            services[$"s{index}"] = JsonNode.Parse(
                $$"""{"loadBalancer": {"servers": [{"url": "http://{{task}}"}]} }"""
            );
        }

        var routes = Write(
            "traefik.yaml",
            $$"""
            http: {routers: {{routers.ToJsonString()}}, services: {{services.ToJsonString()}} }
            tls: {stores: {default: {defaultCertificate: {certFile: {{Pem}}, keyFile: {{Pem}} } } } }
            """
        );
        string[] arguments =
        [
            "--global.checknewversion=false",
            "--global.sendanonymoususage=false",
            $"--entrypoints.web.address=127.0.0.1:{ports.Http}",
            $"--entrypoints.secure.address=127.0.0.1:{ports.Https}",
            "--entrypoints.secure.http.tls=true",
            $"--providers.file.filename={routes}",
            $"--accesslog.filepath={folder}/traefik.log",
            "--accesslog.bufferingsize=1000",
        ];
        return ProxyProcess.StartAsync("traefik-3.7", arguments, ports.Http, GetHost(0), ct);
    }

    public Task<ProxyProcess> StartNginxAsync((int Http, int Https) ports, CancellationToken ct)
    {
        var temporary = ((string[])["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]).Select(kind =>
            $"{kind}_temp_path {folder}/nginx;"
        );
        var sites = Sites.Select(
            (site, index) =>
                $$"""
                    upstream s{{index}} { server {{site.Task}}; keepalive 64; }
                    server {
                      listen 127.0.0.1:{{ports.Http}}; listen 127.0.0.1:{{ports.Https}} ssl; server_name {{site.Host}};
                      location / { proxy_pass http://s{{index}}; }
                    }
                    """
        );
        var file = Write(
            "nginx.conf",
            $$"""
            daemon off; user root; worker_processes auto; worker_rlimit_nofile 16384; pid {{folder}}/nginx.pid;
            events { worker_connections 8192; }
            http {
              access_log {{folder}}/nginx.log combined buffer=64k; {{string.Join(' ', temporary)}}
              ssl_certificate {{Pem}}; ssl_certificate_key {{Pem}}; keepalive_requests 1000000; server_names_hash_max_size 4096;
              proxy_http_version 1.1; proxy_set_header Connection ""; proxy_set_header Host $host;
              proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Forwarded-Proto $scheme;
              {{string.Join('\n', sites)}}
            }
            """
        );
        return ProxyProcess.StartAsync("nginx-1.31", ["-e", "stderr", "-c", file], ports.Http, GetHost(0), ct);
    }

    public Task<ProxyProcess> StartYarpAsync((int Http, int Https) ports, CancellationToken ct) =>
        ProxyProcess.StartAsync(
            "dotnet",
            [
                typeof(PlainYarp).Assembly.Location,
                PlainYarp.Command,
                $"{ports.Http}",
                $"{ports.Https}",
                Pem,
                $"http://{Sites.First().Task}",
            ],
            ports.Http,
            GetHost(0),
            ct
        );

    /// <summary>Writes a script for wrk that sends each request to the next host.</summary>
    public string WriteLoadScript() =>
        Write(
            "hosts.lua",
            $$"""
            local requests, i = {}, 0
            function init(args)
              for _, host in ipairs({"{{string.Join("\", \"", Sites.Select(site => site.Host))}}"}) do
                table.insert(requests, wrk.format("GET", "/", {["Host"] = host, ["User-Agent"] = "Mozilla/5.0 (X11; Linux x86_64)", ["Accept"] = "text/html"}))
              end
            end
            function request()
              i = i % #requests + 1
              return requests[i]
            end
            """
        );

    private static string GetHost(int index) => $"web-{index}.example.com";

    private string Write(string name, string text)
    {
        var path = Path.Combine(folder.FullName, name);
        File.WriteAllText(path, text);
        return path;
    }
}
