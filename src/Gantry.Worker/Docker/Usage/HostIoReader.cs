namespace Gantry.Worker.Docker.Usage;

/// <summary>Reads the I/O counters of a machine's network interfaces and disks.</summary>
/// <param name="procFolder"><c>/proc</c>, or a test folder.</param>
/// <param name="sysFolder"><c>/sys</c>, or a test folder.</param>
internal sealed class HostIoReader(string procFolder, string sysFolder)
{
    /// <returns>
    /// The counters by device. Bridges, bonds and volumes are left out: their traffic passes through a physical device,
    /// too.
    /// </returns>
    public IReadOnlyDictionary<string, IoCounters> Read()
    {
        // Each container adds a veth, which is never a device.
        var found = ReadInterfaces(name =>
            !name.StartsWith("veth", StringComparison.Ordinal) && IsDevice("class/net", name)
        );
        if (found.Count == 0)
        {
            // A machine that is itself a container has no physical interface.
            var routes = File.ReadLines(Path.Combine(procFolder, "net", "route"))
                .Select(line => line.Split('\t'))
                .Where(r => r is [_, "00000000", ..])
                .Select(r => r[0])
                .ToHashSet();
            found = ReadInterfaces(routes.Contains);
        }

        foreach (var line in File.ReadLines(Path.Combine(procFolder, "diskstats")))
        {
            if (IoCounters.ParseDisk(line) is var (disk, counters) && IsDevice("block", disk))
                found[$"block/{disk}"] = counters;
        }

        return found;
    }

    private Dictionary<string, IoCounters> ReadInterfaces(Func<string, bool> isWanted)
    {
        var found = new Dictionary<string, IoCounters>();
        foreach (var line in File.ReadLines(Path.Combine(procFolder, "net", "dev")))
        {
            if (IoCounters.ParseInterfaceName(line) is { } name && isWanted(name))
                found[name] = IoCounters.ParseInterface(line);
        }

        return found;
    }

    private bool IsDevice(string kind, string name) => Directory.Exists(Path.Combine(sysFolder, kind, name, "device"));
}
