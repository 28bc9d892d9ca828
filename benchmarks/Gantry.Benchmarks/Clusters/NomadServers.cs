using System.Diagnostics;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.Benchmarks.Clusters;

/// <summary>A Nomad server on each lab machine, without clients.</summary>
internal sealed class NomadServers : IAsyncDisposable
{
    public static readonly string Program = SearchPath.Resolve("nomad-1.11");

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gb-nomad-");
    private readonly List<(LabMachine Machine, Process Process, HttpClient Http)> _servers;

    public NomadServers(IReadOnlyList<LabMachine> machines) =>
        _servers = [.. machines.Select(machine => (machine, Start(machine, machines), Connect(machine)))];

    /// <returns>The index of the leader, once all servers are healthy voters.</returns>
    public async Task<int> WaitForLeaderAsync(CancellationToken ct)
    {
        var (address, _) = await Eventually.FindAsync(
            FindLeaderAddressAsync,
            3 * Eventually.WaitTimeout,
            () => Task.FromResult("Nomad is healthy"),
            ct
        );
        return _servers.FindIndex(server => address == $"{server.Machine.Address}:4647");
    }

    /// <summary>Returns the request body for a service without instances.</summary>
    private static string BuildJob(string name) =>
        $$$"""
            {"Job":{"ID":"{{{name}}}","Type":"service","TaskGroups":[{"Name":"main","Count":0,
              "Tasks":[{"Name":"main","Driver":"docker","Config":{"image":"busybox:1.36"}}]}]}}
            """;

    /// <summary>Registers a service without instances.</summary>
    public async Task<bool> TryCreateJobAsync(int server, string name, CancellationToken ct)
    {
        using var job = new StringContent(BuildJob(name));
        using var response = await _servers[server].Http.PostAsync(new Uri("jobs", UriKind.Relative), job, ct);
        return response.IsSuccessStatusCode;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (_, process, http) in _servers)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
            http.Dispose();
        }

        _folder.Delete(recursive: true);
    }

    private static HttpClient Connect(LabMachine machine) =>
        new(
            new SocketsHttpHandler
            {
                UseProxy = false,
                ConnectCallback = async (context, ct) =>
                {
                    var socket = NetworkNamespace.Open(
                        $"/run/netns/{machine.Network.Name}",
                        SocketType.Stream,
                        ProtocolType.Tcp
                    );
                    socket.NoDelay = true;
                    await socket.ConnectAsync(
                        System.Net.IPAddress.Parse(machine.Address),
                        context.DnsEndPoint.Port,
                        ct
                    );
                    return new NetworkStream(socket, ownsSocket: true);
                },
            }
        )
        {
            BaseAddress = new Uri($"http://{machine.Address}:4646/v1/"),
        };

    private Process Start(LabMachine machine, IReadOnlyList<LabMachine> all)
    {
        var data = _folder.CreateSubdirectory(machine.Name).FullName;
        File.WriteAllText(
            $"{data}.hcl",
            $$"""
            name = "{{machine.Name}}"
            data_dir = "{{data}}"
            bind_addr = "{{machine.Address}}"
            log_level = "off"
            disable_update_check = true
            limits { http_max_conns_per_client = 0 }
            server {
              enabled = true
              bootstrap_expect = {{all.Count}}
              server_join {
                retry_join = ["{{all[0].Address}}"]
                retry_interval = "1s"
              }
            }
            """
        );
        string[] command = [.. machine.Network.Enter, Program, "agent", $"-config={data}.hcl"];
        return Process.Start(new ProcessStartInfo(command[0], command[1..]) { RedirectStandardOutput = true })
            ?? throw new InvalidOperationException("Nomad did not start.");
    }

    private async Task<string?> FindLeaderAddressAsync(CancellationToken ct)
    {
        try
        {
            var health = JsonNode.Parse(
                await _servers[0].Http.GetStringAsync(new Uri("operator/autopilot/health", UriKind.Relative), ct)
            );
            return (int?)health?["FailureTolerance"] == 1
                ? health
                    ?["Servers"]?.AsArray()
                    .FirstOrDefault(server => (bool?)server?["Leader"] == true)
                    ?["Address"]?.ToString()
                : null;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
