using System.Globalization;
using Gantry.SystemTests.Labs;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.LongRuns;

/// <summary>Records what Gantry and etcd hold on all machines of a cluster, and plots it with Mermaid.</summary>
internal sealed class ResourceCharts(LabCluster cluster)
{
    private static readonly string[] Titles = ["Resident memory in MiB", "File descriptors", "Data directories in MiB"];

    private readonly List<long[]> _samples = [];

    public async Task SampleAsync(CancellationToken ct)
    {
        var processes = ProcessUsage.Read(cluster.Lab.Machines).FindAll(process => process.Name is "gantry" or "etcd");
        var folders = cluster.Workers.Select(worker => worker.DataDirectory).Append(cluster.Server.DataDirectory);

        // Files and processes that vanish meanwhile are left out.
        _samples.Add([
            processes.Sum(process => process.Bytes) >> 20,
            await CountAsync($"find {string.Join(' ', processes.Select(p => $"/proc/{p.Pid}/fd"))} -type l | wc -l"),
            await CountAsync($"du -cms {string.Join(' ', folders)} | tail -n 1 | cut -f 1"),
        ]);

        async Task<long> CountAsync(string script) =>
            long.Parse(await HostTool.RunAsync(ct, "sh", "-c", script), CultureInfo.InvariantCulture);
    }

    /// <summary>Returns one chart for each resource, as Markdown.</summary>
    public string Format() =>
        string.Join(
            '\n',
            Titles.Select(
                (title, index) =>
                    $"""
                        ```mermaid
                        xychart-beta
                            title "{title}"
                            x-axis "Step" 1 --> {_samples.Count}
                            y-axis 0 --> {_samples.Max(sample => sample[index])}
                            line [{string.Join(", ", _samples.Select(sample => sample[index]))}]
                        ```

                        """
            )
        );
}
