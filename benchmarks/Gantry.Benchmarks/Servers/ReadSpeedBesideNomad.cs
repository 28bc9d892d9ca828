using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gantry.Benchmarks.Clusters;

namespace Gantry.Benchmarks.Servers;

/// <summary>
/// Reads of one service, or one job, over TLS with the token of a user who may only read. h2load drives all three with
/// 64 connections and one request at a time on each: REST and Nomad over HTTP/1.1, gRPC over HTTP/2.
/// </summary>
internal static partial class ReadSpeedBesideNomad
{
    private const int Requests = 40_000;
    private const int Rounds = 5;
    private const string Service = "bench_service-0";

    public static Benchmark Benchmark { get; } =
        new("reads-nomad", "authenticated reads per second over TLS, by REST and gRPC, over Nomad with ACLs", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        using var scratch = new ScratchFolder();
        var nomad = await StartNomadAsync(scratch, ct);
        await using var server = await BenchServer.StartAsync(run, ct);
        await server.DeployAsync("bench", ReadSpeed.BuildStoppedStack(1), ct);
        var token = await scratch.RunAsync(
            $"""
            export GANTRY_HOST=unix://{server.SocketPath}
            {run.Binary} user create reader --role viewer --no-password >&2
            {run.Binary} token create bench --user reader
            """,
            ct
        );
        var login = $"-H 'authorization: Bearer {token.Trim()}'";

        // A gRPC frame with a GetServiceRequest: not compressed, the length, and field 1 as a string.
        byte[] request =
        [
            0,
            0,
            0,
            0,
            (byte)(Service.Length + 2),
            0x0a,
            (byte)Service.Length,
            .. Encoding.ASCII.GetBytes(Service),
        ];
        await File.WriteAllBytesAsync(scratch.GetPath("request"), request, ct);

        var (rest, grpc) = (new List<double>(), new List<double>());
        for (var round = 0; round < Rounds; round++)
        {
            var theirs = await LoadAsync(scratch, $"--h1 {nomad}", ct);
            var byRest = await LoadAsync(scratch, $"--h1 {login} {server.Https}v1/services/{Service}", ct);
            var byGrpc = await LoadAsync(
                scratch,
                $"{login} -H 'content-type: application/grpc' -H 'te: trailers' -d request {server.Https}gantry.v1.ControlService/GetService",
                ct
            );
            Console.WriteLine($"   Nomad {theirs:#,0} /s, REST {byRest:#,0} /s, gRPC {byGrpc:#,0} /s");
            rest.Add(byRest / theirs);
            grpc.Add(byGrpc / theirs);
        }

        return
        [
            new Figure("REST, over Nomad", Samples.Median(rest), Bound.AtLeast, 2.5, "×"),
            new Figure("gRPC, over Nomad", Samples.Median(grpc), Bound.AtLeast, 2.5, "×"),
        ];
    }

    /// <returns>The arguments with which h2load reads a job.</returns>
    private static async Task<string> StartNomadAsync(ScratchFolder scratch, CancellationToken ct)
    {
        var ports = BenchServer.FreePorts(3);
        await scratch.CreateCertificateAsync(ct);
        await scratch.WriteAsync(
            "nomad.hcl",
            $$"""
            data_dir = "{{scratch.GetPath("data")}}"
            bind_addr = "127.0.0.1"
            log_level = "off"
            disable_update_check = true
            ports { http = {{ports[0]}} rpc = {{ports[1]}} serf = {{ports[2]}} }
            advertise { http = "127.0.0.1" rpc = "127.0.0.1" serf = "127.0.0.1" }
            limits { http_max_conns_per_client = 0 }
            server { enabled = true bootstrap_expect = 1 }
            acl { enabled = true }
            tls { http = true ca_file = "tls.crt" cert_file = "tls.crt" key_file = "tls.key" }
            """,
            ct
        );
        scratch.Start(NomadServers.Program, "agent", "-config=nomad.hcl");
        var api = $"https://127.0.0.1:{ports[0]}/v1";
        var root = await PostAsync("acl/bootstrap", "", secret: "");
        await PostAsync(
            "acl/policy/read",
            """{"Name":"read","Rules":"namespace \"default\" { policy = \"read\" }"}""",
            root
        );
        await PostAsync("jobs", NomadServers.BuildJob("bench"), root);
        var reader = await PostAsync("acl/token", """{"Type":"client","Policies":["read"]}""", root);
        return $"-H 'X-Nomad-Token: {reader}' {api}/job/bench";

        async Task<string> PostAsync(string path, string body, string secret)
        {
            var response = await scratch.RunAsync(
                $"curl -fsk --retry 30 --retry-delay 1 --retry-all-errors -H 'X-Nomad-Token: {secret}' -d '{body}' {api}/{path}",
                ct
            );
            return response.Length == 0 ? "" : $"{JsonNode.Parse(response)?["SecretID"]}";
        }
    }

    // A gRPC error has the status 200 and no body, so the size of the bodies is checked too.
    private static async Task<double> LoadAsync(ScratchFolder scratch, string arguments, CancellationToken ct)
    {
        var output = await scratch.RunAsync($"h2load -t1 -c64 -n{Requests} {arguments}", ct);
        var result = ResultRegex().Match(output);
        return
            output.Contains($"status codes: {Requests} 2xx", StringComparison.Ordinal)
            && long.Parse(result.Groups[2].Value, CultureInfo.InvariantCulture) > 50L * Requests
            ? double.Parse(result.Groups[1].Value, CultureInfo.InvariantCulture)
            : throw new InvalidOperationException($"Some answers were wrong: {output}");
    }

    [GeneratedRegex(@", ([0-9.]+) req/s.*\((\d+)\) data", RegexOptions.Singleline)]
    private static partial Regex ResultRegex();
}
