using System.Globalization;
using Gantry.SystemTests.Labs;

namespace Gantry.SystemTests.LongRuns;

/// <summary>What a process has used, together with the commands that it has run.</summary>
/// <param name="Ticks">CPU time in hundredths of a second.</param>
/// <param name="Bytes">Resident memory.</param>
internal sealed record ProcessUsage(int Pid, string Name, long Ticks, long Bytes)
{
    /// <summary>Reads gantry, etcd, dockerd and containerd. Source: proc_pid_stat(5), fields 14 to 17 and 24.</summary>
    public static List<ProcessUsage> Read(params IEnumerable<LabMachine> machines) =>
        [
            .. from machine in machines
            from pid in machine.Network.Processes
            let fields = TryReadStat(pid)
            let name = fields.ElementAtOrDefault(1) switch
            {
                // The tests start etcd through a link that has its version.
                "(etcd-3.5)" => "etcd",
                var other => other?.Trim('(', ')'),
            }
            where name is "gantry" or "etcd" or "dockerd" or "containerd"
            select new ProcessUsage(
                pid,
                name,
                fields[13..17].Sum(Parse),
                Parse(fields[23]) * Environment.SystemPageSize
            ),
        ];

    /// <summary>Returns the ticks that each program has used between two readings, and prints them.</summary>
    public static Dictionary<string, long> SumTicks(List<ProcessUsage> end, List<ProcessUsage> start)
    {
        var used = end.Join(
                start,
                usage => usage.Pid,
                usage => usage.Pid,
                (after, before) => (after.Name, Ticks: after.Ticks - before.Ticks)
            )
            .GroupBy(process => process.Name, process => process.Ticks)
            .ToDictionary(program => program.Key, program => program.Sum());
        Console.WriteLine($"   ticks: {string.Join(", ", used.Select(program => $"{program.Key} {program.Value}"))}");
        return used;
    }

    private static string[] TryReadStat(int pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/stat").Split(' ');
        }
        catch (IOException)
        {
            // A command has just ended.
            return [];
        }
    }

    private static long Parse(string number) => long.Parse(number, CultureInfo.InvariantCulture);
}
