using System.Net;
using Gantry.Nodes.Storage;
using Gantry.Store.Etcd;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Usage;
using Gantry.Worker.Session.Https;

namespace Gantry.Doctor;

/// <summary>
/// Collects the facts about this machine. It changes nothing, and anything unreadable is recorded as such.
/// </summary>
internal sealed class MachineProbe(MachineProbeSettings target, TimeProvider time)
{
    public async Task<MachineProbeResult> ReadAsync(CancellationToken ct)
    {
        var (folder, credentials) = ReadFolder();
        var engine = await new EngineProbe(target.Engine, time).ReadAsync(ct);
        List<Uri> managers = target.Manager is { } given
            ? [given]
            : [.. (credentials?.Managers ?? []).Select(address => new Uri(address))];
        var answers = await Task.WhenAll(
            managers.Select(manager => new ManagerProbe(manager, credentials, time).ReadAsync(ct))
        );
        List<DiskSpaceProbeResult?> disks =
        [
            DiskSpaceProbe.Read("data disk", target.DataDirectory),
            engine.RootFolder is { } root && Directory.Exists(root) ? DiskSpaceProbe.Read("engine disk", root) : null,
            engine.ImageFolder is { } images && images != engine.RootFolder
                ? DiskSpaceProbe.Read("image disk", images)
                : null,
        ];
        return new MachineProbeResult(
            Environment.IsPrivilegedProcess,
            folder,
            engine.Answer,
            CgroupProbe.Read(),
            await KernelProbe.ReadAsync(ct),
            await PortProbe.ReadAsync(target, folder, engine.Gateways, ct),
            [.. disks.OfType<DiskSpaceProbeResult>()],
            ProbeMemory(),
            MtuProbe.Read(engine.Bridge),
            answers.MinBy(answer => (answer.Problem is not null, answer.Refusal is null)),
            TimeServiceProbe.Find()
        )
        {
            Proxies = IngressProbe.Read(),
        };
    }

    private static MemoryProbeResult ProbeMemory()
    {
        var reader = new HostUsageReader("/proc");
        return new MemoryProbeResult(
            reader.ReadFacts().MemoryBytes,
            reader.Read(reader.ReadCpuTimes(), earlier: null).MemoryAvailableBytes
        );
    }

    /// <summary>Determines the machine's role from its data folder only.</summary>
    public DataFolderProbeResult ProbeDataFolder() => ReadFolder().Facts;

    private (DataFolderProbeResult Facts, NodeCredentials? Credentials) ReadFolder()
    {
        var path = target.DataDirectory;
        if (!Directory.Exists(path))
            return (new DataFolderProbeResult(path, Mode: null), null);
        var mode = new DirectoryInfo(path).UnixFileMode;
        try
        {
            _ = Directory.EnumerateFileSystemEntries(path).FirstOrDefault();
            var facts = new DataFolderProbeResult(path, mode, HasServer: StoreOpener.HasStore(path));
            return new NodeCredentialsStore(path).Read() is { } credentials
                ? (
                    facts with
                    {
                        HasNode = true,
                        IsReplicated = EtcdStoreMarker.Read(path) is { IsReplicated: true },
                        CertificateEnd = ToUtc(credentials.Certificate.NotAfter),
                        RenewAt = credentials.RenewAt,
                    },
                    credentials
                )
                : (facts, null);
        }
        catch (InvalidDataException ex)
        {
            return (new DataFolderProbeResult(path, mode, HasNode: true, Problem: ex.Message), null);
        }
        catch (Exception ex) when (ex is UnauthorizedAccessException or IOException)
        {
            return (new DataFolderProbeResult(path, mode, IsReadable: false), null);
        }
    }

    private static DateTimeOffset ToUtc(DateTime local) => new(local.ToUniversalTime());
}

/// <summary>
/// What to examine on this machine: the values from the command line, else those that a server or worker here would
/// use.
/// </summary>
/// <param name="Manager">The manager to contact; null uses the one in the data folder.</param>
internal sealed record MachineProbeSettings(
    string DataDirectory,
    EngineAddress Engine,
    Uri? Manager,
    IPEndPoint ApiListen,
    IPEndPoint TelemetryListen,
    IPEndPoint? DnsListen
);
