using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;
using Gantry.Wire;

namespace Gantry.SystemTests.Setup;

/// <summary>Tests <c>gantry doctor</c> on healthy machines and on a faulty one.</summary>
public sealed class DoctorTests
{
    private const UnixFileMode OpenToAll =
        UnixFileMode.UserRead
        | UnixFileMode.UserWrite
        | UnixFileMode.UserExecute
        | UnixFileMode.OtherRead
        | UnixFileMode.OtherExecute;

    [Fact]
    public async Task Healthy_machines_fail_no_check_and_each_fault_is_reported()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await LabCluster.StartAsync(workers: 1, ct);
        var worker = cluster.Workers[0];
        var machine = worker.Machine;
        string[] onWorker = ["--data-dir", worker.DataDirectory, "--engine", $"unix://{machine.Engine.SocketPath}"];

        string[] onServer =
        [
            "--host",
            $"unix://{cluster.Server.SocketPath}",
            "--data-dir",
            cluster.Server.DataDirectory,
            "--engine",
            $"unix://{cluster.ServerMachine.Engine.SocketPath}",
        ];

        var server = await RunDoctorAsync(cluster, cluster.ServerMachine, 0, onServer, ct);
        var well = await RunDoctorAsync(cluster, machine, 0, onWorker, ct);
        var stranger = await RunDoctorAsync(
            cluster,
            machine,
            1,
            ["--data-dir", CopyWithForeignCa(worker), .. onWorker[2..]],
            ct
        );

        Assert.StartsWith("pass server, with data in ", server["role"]);
        Assert.StartsWith("pass the control API and workers: process gantry (pid ", server["port 4000"]);
        Assert.Equal(2, server.Count(c => c.Key.StartsWith("node ", StringComparison.Ordinal)));
        Assert.StartsWith("pass worker, with data in ", well["role"]);
        Assert.Equal(
            $"pass https://{cluster.ServerMachine.Address}:4000, same cluster as this worker",
            well["manager"]
        );
        Assert.Equal("pass in sync with the clock of the manager", well["clock"]);
        Assert.Equal("pass eth0 1500, docker0 1500", well["mtu"]);
        Assert.StartsWith(
            "fail The certificate of https://10.99.0.1:4000 does not belong to this worker's cluster.",
            stranger["manager"]
        );

        File.SetUnixFileMode(worker.DataDirectory, OpenToAll);
        await machine.Network.RunAsync(ct, "sysctl", "-qw", "net.ipv4.ip_forward=0");
        await machine.Network.RunAsync(ct, "ip", "link", "set", "eth0", "mtu", "1400");
        using var dns = NetworkNamespace.Open($"/run/netns/{machine.Network.Name}", SocketType.Dgram, ProtocolType.Udp);
        dns.Bind(new IPEndPoint(IPAddress.Any, 53));
        await cluster.Server.KillAsync(ct);
        var ill = await RunDoctorAsync(
            cluster,
            machine,
            1,
            [.. onWorker[..2], "--engine", "unix:///nowhere/e.sock"],
            ct
        );
        var engine = await RunDoctorAsync(cluster, machine, 1, onWorker, ct);
        var filtered = await RunDoctorAsync(cluster, machine, 0, [.. onWorker, "--filter", "name=mtu"], ct);

        Assert.Equal(
            $"fail {worker.DataDirectory} has mode 0705: other users can read keys and state. -> chmod 700 {worker.DataDirectory}",
            ill["data directory"]
        );
        Assert.StartsWith(
            "fail No Docker socket found at unix:///nowhere/e.sock. -> Install and start Docker",
            ill["engine"]
        );
        Assert.StartsWith("warn net.ipv4.ip_forward is 0.", ill["forwarding"]);
        Assert.StartsWith(
            "fail net.ipv4.ip_forward is 0: containers cannot reach external networks",
            engine["forwarding"]
        );
        Assert.Contains($"(pid {Environment.ProcessId}) on 0.0.0.0:53 uses the port", engine["port 53"]);
        Assert.StartsWith("warn The MTU of docker0 (1500) is larger than that of eth0 (1400)", engine["mtu"]);
        Assert.Equal(["mtu"], filtered.Keys);
        Assert.StartsWith("fail Cannot reach https://10.99.0.1:4000: Connection refused", engine["manager"]);
    }

    /// <returns>The result, finding and advice of each check.</returns>
    private static async Task<Dictionary<string, string>> RunDoctorAsync(
        LabCluster cluster,
        LabMachine machine,
        int exitCode,
        string[] args,
        CancellationToken ct
    )
    {
        var command = new GantryCommand(cluster.Server.Folder) { Host = machine.Network };
        var outcome = (await command.RunAsync(ct, ["doctor", "-o", "json", .. args])).Expect(exitCode);
        using var document = JsonDocument.Parse(outcome.Output);
        return document
            .RootElement.GetProperty("items")
            .EnumerateArray()
            .GroupBy(c => c.GetProperty("name").GetString()!)
            .ToDictionary(c => c.Key, c => Format(c.First()));
    }

    private static string Format(JsonElement check)
    {
        var fix = check.GetProperty("fix").GetString();
        return $"{check.GetProperty("result").GetString()} {check.GetProperty("detail").GetString()}{(fix is null ? "" : $" -> {fix}")}";
    }

    // Copies the node's data folder, with a different trusted CA.
    private static string CopyWithForeignCa(WorkerProcess worker)
    {
        var copy = Directory
            .CreateDirectory(
                Path.Combine(worker.DataDirectory, "..", "stranger"),
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            )
            .FullName;
        File.Copy(Path.Combine(worker.DataDirectory, "node.key"), Path.Combine(copy, "node.key"));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var authority = new CertificateRequest("CN=another", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UnixEpoch,
            DateTimeOffset.UnixEpoch.AddYears(200)
        );
        var response = JsonWithoutDefaults.Read<JoinResponse>(
            File.ReadAllBytes(Path.Combine(worker.DataDirectory, "node.json"))
        );
        File.WriteAllBytes(
            Path.Combine(copy, "node.json"),
            JsonWithoutDefaults.WriteBytes(response with { Authorities = authority.ExportCertificatePem() })
        );
        return copy;
    }
}
