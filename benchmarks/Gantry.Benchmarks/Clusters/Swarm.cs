using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// Drives Docker Swarm on the same engines through its API, to exclude CLI overhead. Like a stack, each service gets
/// its own bridge network on each machine, because containers on docker0 have no DNS server and start faster.
/// </summary>
internal sealed class Swarm : IDisposable
{
    private const string Ranges = "gb-ranges";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly IReadOnlyList<LabMachine> _machines;
    private readonly TimeProvider _time;
    private readonly HttpClient _http;

    private Swarm(IReadOnlyList<LabMachine> machines, TimeProvider time)
    {
        _machines = machines;
        _time = time;
        _http = new HttpClient(UnixSocketHttp.CreateHandler(machines[0].Engine.SocketPath))
        {
            BaseAddress = new Uri("http://docker/v1.41/"),
        };
    }

    public static async Task<Swarm> FormAsync(
        IReadOnlyList<LabMachine> machines,
        TimeProvider time,
        CancellationToken ct
    )
    {
        var manager = machines[0];
        await manager.Engine.RunDockerAsync(ct, "swarm", "init", "--advertise-addr", manager.Address);
        var token = await manager.Engine.RunDockerAsync(ct, "swarm", "join-token", "-q", "worker");
        foreach (var machine in machines.Skip(1))
            await machine.Engine.RunDockerAsync(
                ct,
                "swarm",
                "join",
                "--advertise-addr",
                machine.Address,
                "--token",
                token,
                $"{manager.Address}:2377"
            );
        foreach (var machine in machines)
            await machine.Engine.RunDockerAsync(
                ct,
                "network",
                "create",
                "--config-only",
                "--subnet",
                $"10.197.{10 + machine.Number}.0/24",
                Ranges
            );
        return new Swarm(machines, time);
    }

    /// <summary>The label of a service's containers.</summary>
    public static string GetLabel(string service) => $"com.docker.swarm.service.name={service}";

    /// <summary>The same process as <see cref="Servers.Sleeper"/>.</summary>
    /// <param name="parallelism">How many an update replaces at a time.</param>
    public async Task CreateAsync(string service, string image, int replicas, CancellationToken ct, int parallelism = 1)
    {
        await PostAsync(
            "networks/create",
            $$$"""
            {"Name":"{{{service}}}","Driver":"bridge","Scope":"swarm","ConfigFrom":{"Network":"{{{Ranges}}}"}}
            """,
            ct
        );
        await PostAsync(
            "services/create",
            $$$"""
            {"Name":"{{{service}}}",
             "TaskTemplate":{"ContainerSpec":{"Image":"{{{image}}}","Args":["sleep","3600"],"StopSignal":"SIGKILL"},"Networks":[{"Target":"{{{service}}}"}]},
             "EndpointSpec":{"Mode":"dnsrr"},
             "UpdateConfig":{"Parallelism":{{{parallelism}}}},
             "Mode":{"Replicated":{"Replicas":{{{replicas}}} } } }
            """,
            ct
        );
    }

    /// <summary>Replaces all tasks by the service's update rules. Returns when the update has begun.</summary>
    public async Task ReplaceAsync(string service, CancellationToken ct)
    {
        var known = await _http.GetFromJsonAsync<JsonNode>(new Uri($"services/{service}", UriKind.Relative), ct)
            ?? throw new InvalidOperationException($"Swarm does not know {service}.");
        var spec = known["Spec"]!;
        spec["TaskTemplate"]!["ForceUpdate"] = 1;
        await PostAsync($"services/{service}/update?version={known["Version"]!["Index"]}", spec.ToJsonString(), ct);
    }

    /// <summary>Returns when none of its containers is left.</summary>
    public async Task RemoveAsync(string service, CancellationToken ct)
    {
        using (var response = await _http.DeleteAsync(new Uri($"services/{service}", UriKind.Relative), ct))
            response.EnsureSuccessStatusCode();
        foreach (var machine in _machines)
            await GoneAsync(machine, ct, "ps", "-aq", "--filter", $"label={GetLabel(service)}");
        await _machines[0].Engine.RunDockerAsync(ct, "network", "rm", service);
        foreach (var machine in _machines)
            await GoneAsync(machine, ct, "network", "ls", "-q", "--filter", $"name={service}");
    }

    public void Dispose() => _http.Dispose();

    private async Task GoneAsync(LabMachine machine, CancellationToken ct, params string[] list)
    {
        while ((await machine.Engine.RunDockerAsync(ct, list)).Length > 0)
            await Task.Delay(Pause, _time, ct);
    }

    private async Task PostAsync(string path, string body, CancellationToken ct)
    {
        using var content = new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await _http.PostAsync(new Uri(path, UriKind.Relative), content, ct);
        if (!response.IsSuccessStatusCode)
            throw new InvalidOperationException(
                $"Swarm refused {path}: {await response.Content.ReadAsStringAsync(ct)}"
            );
    }
}
