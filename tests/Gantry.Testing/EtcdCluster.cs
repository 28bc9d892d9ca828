using System.Diagnostics;
using Gantry.Store.Etcd;

namespace Gantry.Testing;

/// <summary>Real etcd members on loopback. They start when their settings are first needed; clients retry until then.</summary>
public sealed class EtcdCluster : IDisposable
{
    internal static readonly string Program = SearchPath.Resolve("etcd-3.5");

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-etcd-");
    private readonly Dictionary<int, Process> _processes = [];
    private IReadOnlyList<int>? _ports;

    public int Members { get; init; } = 1;

    /// <summary>
    /// Further arguments of each member; by default, the limits that docs/managers.md recommends.
    /// With <c>--client-cert-auth</c>, clients connect by HTTPS.
    /// </summary>
    public IReadOnlyList<string> Arguments { get; init; } = ["--max-txn-ops=8192", "--max-request-bytes=16777216"];

    /// <summary>Returns the settings of an empty store, with a timeout that only keeps a test from hanging.</summary>
    internal EtcdSettings CreateSettings()
    {
        Assert.SkipUnless(File.Exists(Program), "No etcd: run ./dev install test.");
        if (_ports is null)
        {
            _ports = Ports.FindFree(2 * Members);
            for (var member = 0; member < Members; member++)
                Start(member);
        }

        return new EtcdSettings(
            [.. Enumerable.Range(0, Members).Select(member => new Uri(GetClientUrl(member)))],
            $"/{EtcdFence.CreateId()}"
        )
        {
            Timeout = TimeSpan.FromSeconds(60),
        };
    }

    public void Start(int member)
    {
        var path = Path.Combine(_folder.FullName, $"{member}");
        _processes[member] = Process.Start(
            Program,
            [
                $"--name=m{member}",
                $"--data-dir={path}",
                $"--log-outputs={path}.log",
                $"--listen-client-urls={GetClientUrl(member)}",
                $"--advertise-client-urls={GetClientUrl(member)}",
                $"--listen-peer-urls={GetPeerUrl(member)}",
                $"--initial-advertise-peer-urls={GetPeerUrl(member)}",
                $"--initial-cluster={string.Join(',', Enumerable.Range(0, Members).Select(m => $"m{m}={GetPeerUrl(m)}"))}",
                .. Arguments,
            ]
        );
    }

    public void Kill(int member)
    {
        using var process = _processes[member];
        _processes.Remove(member);
        process.Kill();
        process.WaitForExit();
    }

    /// <summary>Copies the data of a member that was killed.</summary>
    /// <returns>Puts the copy back, once the member is killed again.</returns>
    public async Task<Action> TakeSnapshotAsync(int member, CancellationToken ct)
    {
        var path = Path.Combine(_folder.FullName, $"{member}");
        using (var copy = Process.Start("cp", ["-a", path, $"{path}.snapshot"]))
            await copy.WaitForExitAsync(ct);
        return () =>
        {
            Erase(member);
            Directory.Move($"{path}.snapshot", path);
        };
    }

    /// <summary>Deletes the data of a member that was killed.</summary>
    public void Erase(int member) => Directory.Delete(Path.Combine(_folder.FullName, $"{member}"), recursive: true);

    public void Dispose()
    {
        foreach (var member in _processes.Keys.ToList())
            Kill(member);
        _folder.Delete(recursive: true);
    }

    private string GetClientUrl(int member) =>
        $"{(Arguments.Contains("--client-cert-auth") ? "https" : "http")}://127.0.0.1:{_ports![member]}";

    private string GetPeerUrl(int member) => $"http://127.0.0.1:{_ports![Members + member]}";
}
