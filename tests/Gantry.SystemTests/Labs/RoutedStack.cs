using System.Globalization;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Labs;

/// <summary>A web service, and clients that reach it by published port, through the ingress and by name.</summary>
internal static class RoutedStack
{
    public const string Compose = """
        services:
          web:
            image: busybox:1.36
            init: true
            command: ["sh", "-c", "hostname >/index.html; exec httpd -f -p 8080 -h /"]
            ports: ["8080:8080"]
            healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8080/"], interval: 1s, timeout: 30s}
            x-gantry:
              ingress: {host: moving.test, port: 8080}
            deploy: {replicas: 4}
          client:
            image: busybox:1.36
            init: true
            command: sleep 100000
            deploy: {mode: global}
        """;

    private const int RoundSeconds = 4;

    /// <summary>Finds the main process of one web task on these machines.</summary>
    public static async Task<(OwnEngine Engine, int Process)> FindWebProcessAsync(
        IEnumerable<LabMachine> machines,
        string stack,
        CancellationToken ct
    )
    {
        var (engine, container) = machines
            .SelectMany(m => m.Engine.Running(), (m, c) => (m.Engine, c))
            .First(entry => entry.c.Slot.StartsWith($"{stack}_web", StringComparison.Ordinal));
        var process = await engine.RunDockerAsync(ct, "inspect", "-f", "{{.State.Pid}}", container.Id);
        return (engine, int.Parse(process, CultureInfo.InvariantCulture));
    }

    /// <summary>Runs the clients on each machine for a few seconds.</summary>
    /// <returns>The lost requests, as for <see cref="StartClients"/>.</returns>
    public static Task<string[]> SendRoundAsync(IEnumerable<LabMachine> machines, string stack, CancellationToken ct)
    {
        var isOver = BuildEndCondition(RoundSeconds);
        return Task.WhenAll(machines.SelectMany(machine => StartClients(machine, stack, isOver, isOver, ct)));
    }

    /// <summary>Builds a shell condition that becomes true this many seconds from now.</summary>
    public static string BuildEndCondition(int seconds) =>
        $"[ $(cut -d. -f1 /proc/uptime) -ge {GetUptime() + seconds:0} ]";

    /// <param name="isOver">A shell condition.</param>
    /// <returns>
    /// For each client a line for each request that was not answered: when it began, in seconds since the machine's
    /// start, and why.
    /// </returns>
    public static List<Task<string>> StartClients(
        LabMachine machine,
        string stack,
        string isOver,
        string isOverInside,
        CancellationToken ct
    ) =>
        [
            machine.Network.RunAsync(
                ct,
                "sh",
                "-c",
                BuildRequestLoop($"busybox wget http://{machine.Address}:8080/", isOver)
            ),
            machine.Network.RunAsync(
                ct,
                "sh",
                "-c",
                BuildRequestLoop($"busybox wget --header 'Host: moving.test' http://{machine.Address}/", isOver)
            ),
            machine.Engine.RunDockerAsync(
                ct,
                "exec",
                GetClientId(machine, stack),
                "sh",
                "-c",
                BuildRequestLoop("wget http://web:8080/", isOverInside)
            ),
        ];

    public static string BuildRequestLoop(string wget, string isOver) =>
        $"until {isOver}; do read now rest </proc/uptime; why=$(timeout 10 {wget} -q -O /dev/null 2>&1) || echo $now exit $? $why; sleep 0.02; done";

    public static string GetClientId(LabMachine machine, string stack) =>
        machine.Engine.Running().Single(c => c.Name.StartsWith($"{stack}-client", StringComparison.Ordinal)).Id;

    public static double GetUptime() =>
        double.Parse(File.ReadAllText("/proc/uptime").Split(' ')[0], CultureInfo.InvariantCulture);
}
