using System.Text.Json.Nodes;
using Gantry.Compose;
using Gantry.Model.Services;
using Gantry.Model.Settings;

namespace Gantry.Cli.Commands.Apps.Services.Flags;

/// <summary>The options that <c>service create</c> and <c>service update</c> have in common.</summary>
internal static class SettingFlags
{
    private const string Limits = "deploy.resources.limits";
    private const string Reservations = "deploy.resources.reservations";

    /// <summary>A later option overrides an earlier one: <c>--limit-memory</c> that of <c>--type</c>.</summary>
    public static IEnumerable<ServiceFlag> ListAll(IReadOnlyList<InstanceType> types) =>
        [.. ListForContainer(), .. ListForHealth(), .. ListForResources(types), .. ListForDeploy()];

    /// <summary>Creates an option that sets one key. An empty value removes the key.</summary>
    public static ServiceFlag Create(string name, string helpName, string path, string description) =>
        new(name, helpName, description, (file, text) =>
            file.Set(path, text.Length > 0 ? SingleServiceFile.Quote(text) : null)
        );

    private static ServiceFlag Create(PassThroughKey key)
    {
        var name = $"--{key.Name.Replace('_', '-')}";
        return key is PassThroughKey.Flag
            ? CreateSwitch(name, key.Name, key.OptionHelp!)
            : Create(name, key is PassThroughKey.Number ? "N" : "VALUE", key.Name, key.OptionHelp!);
    }

    private static ServiceFlag CreateSwitch(string name, string path, string description) =>
        new(name, null, description, (file, text) => file.Set(path, bool.Parse(text)));

    private static ServiceFlag[] ListForContainer() =>
        [
            new("--cap-drop", "CAPABILITY", "Drop a Linux capability, or ALL", (file, text) =>
                MoveCapability(file, text, "cap_add", "cap_drop")
            ),
            new("--cap-add", "CAPABILITY", "Add a Linux capability", (file, text) =>
                MoveCapability(file, text, "cap_drop", "cap_add")
            ),
            Create("--credential-spec", "SPEC", "credential_spec", "Not supported: only for Windows containers"),
            Create("--entrypoint", "COMMAND", "entrypoint", "Replace the ENTRYPOINT of the image"),
            Create("--hostname", "NAME", "hostname", "Host name of the containers"),
            CreateSwitch("--init", "init", "Run an init process that forwards signals and reaps processes"),
            Create("--isolation", "MODE", "isolation", "Not supported: only for Windows containers"),
            new("--log-driver", "DRIVER", "Log driver of the containers", (file, text) =>
                file.Set("logging", new JsonObject { ["driver"] = SingleServiceFile.Quote(text) })
            ),
            new("--log-opt", "KEY=VALUE", "Option of the log driver", (file, text) =>
            {
                var (key, value) = FieldList.SplitPair(text);
                file.GetMap("logging.options")[key] = SingleServiceFile.Quote(value);
            }),
            .. PassThroughKeys.All.Where(key => key.OptionHelp is not null).Select(Create),
            CreateSwitch("--read-only", "read_only", "Mount the root file system read-only"),
            Create("--stop-grace-period", "DURATION", "stop_grace_period", "Time between the stop signal and the kill"),
            Create("--stop-signal", "SIGNAL", "stop_signal", "Signal to stop the containers"),
            CreateSwitch("--tty", "tty", "Allocate a terminal") with
            {
                Alias = "-t",
            },
            Create("--user", "USER[:GROUP]", "user", "User of the process") with
            {
                Alias = "-u",
            },
            Create("--workdir", "PATH", "working_dir", "Working directory") with
            {
                Alias = "-w",
            },
        ];

    private static ServiceFlag[] ListForHealth() =>
        [
            new("--health-cmd", "COMMAND", "Shell command that checks the health of a container", SetHealthCommand),
            Create("--health-interval", "DURATION", "healthcheck.interval", "Time between two checks"),
            Create(
                "--health-retries",
                "N",
                "healthcheck.retries",
                "Failed checks in a row until a container is unhealthy"
            ),
            Create(
                "--health-start-interval",
                "DURATION",
                "healthcheck.start_interval",
                "Time between two checks in the start period"
            ),
            Create(
                "--health-start-period",
                "DURATION",
                "healthcheck.start_period",
                "Time after the start in which failed checks do not count"
            ),
            Create("--health-timeout", "DURATION", "healthcheck.timeout", "Maximum duration of a check"),
            CreateSwitch("--no-healthcheck", "healthcheck.disable", "Disable the health check, also that of the image"),
        ];

    private static ServiceFlag[] ListForResources(IReadOnlyList<InstanceType> types) =>
        [
            new(
                "--type",
                "TYPE",
                "Limit and reserve CPUs and memory: nano (0.5, 256 MiB), micro (1, 512 MiB), small (1, 1 GiB), medium (2, 2 GiB), large (4, 4 GiB), xlarge (8, 8 GiB), or a type of 'gantry cluster inspect'",
                (file, name) => SetType(file, name, types)
            ),
            Create("--limit-cpu", "CPUS", $"{Limits}.cpus", "Limit of CPUs"),
            Create("--limit-memory", "SIZE", $"{Limits}.memory", "Limit of memory"),
            Create("--limit-pids", "N", $"{Limits}.pids", "Limit of processes"),
            Create("--reserve-cpu", "CPUS", $"{Reservations}.cpus", "CPUs to reserve"),
            Create("--reserve-memory", "SIZE", $"{Reservations}.memory", "Memory to reserve"),
            new("--gpus", "N", "GPUs to reserve, or all", (file, text) =>
                file.Set(
                    $"{Reservations}.devices",
                    text == "0"
                        ? null
                        : new JsonArray(
                            new JsonObject
                            {
                                ["capabilities"] = new JsonArray("gpu"),
                                ["count"] = SingleServiceFile.Quote(text),
                            }
                        )
                )
            ),
        ];

    private static ServiceFlag[] ListForDeploy() =>
        [
            Create(
                "--endpoint-mode",
                "MODE",
                "deploy.endpoint_mode",
                "vip (default): the name resolves to one address; dnsrr: to those of the tasks"
            ),
            Create(
                "--max-concurrent",
                "N",
                "x-gantry.job.parallelism",
                "Number of a job's tasks that run at the same time"
            ),
            Create(
                "--replicas-max-per-node",
                "N",
                "deploy.placement.max_replicas_per_node",
                "Maximum number of tasks per node"
            ),
            Create(
                "--restart-condition",
                "WHEN",
                "deploy.restart_policy.condition",
                "When to replace a task that has ended: any (default), on-failure or none"
            ),
            Create("--restart-delay", "DURATION", "deploy.restart_policy.delay", "Delay before a restart"),
            Create("--restart-max-attempts", "N", "deploy.restart_policy.max_attempts", "Maximum number of restarts"),
            Create(
                "--restart-window",
                "DURATION",
                "deploy.restart_policy.window",
                "Time in which restarts are counted"
            ),
            .. ListForRollout("update", "an update", "rollback (default), pause or continue"),
            .. ListForRollout("rollback", "a rollback", "pause (default) or continue"),
        ];

    private static ServiceFlag[] ListForRollout(string kind, string noun, string actions)
    {
        var path = $"deploy.{kind}_config";
        return
        [
            Create($"--{kind}-delay", "DURATION", $"{path}.delay", $"Time between two groups of tasks in {noun}"),
            Create(
                $"--{kind}-failure-action",
                "ACTION",
                $"{path}.failure_action",
                $"What to do if {noun} fails: {actions}"
            ),
            Create(
                $"--{kind}-max-failure-ratio",
                "RATIO",
                $"{path}.max_failure_ratio",
                $"Share of the tasks that may fail in {noun}, 0 to 1"
            ),
            Create($"--{kind}-monitor", "DURATION", $"{path}.monitor", $"How long the new tasks of {noun} are watched"),
            Create($"--{kind}-order", "ORDER", $"{path}.order", $"Order in {noun}: start-first or stop-first"),
            Create(
                $"--{kind}-parallelism",
                "N",
                $"{path}.parallelism",
                $"Number of tasks that {noun} replaces at a time; 0 means all"
            ),
        ];
    }

    private static void SetHealthCommand(SingleServiceFile file, string command)
    {
        file.Set("healthcheck.disable", null);
        file.Set("healthcheck.test", command.Length > 0 ? SingleServiceFile.Quote(command) : null);
    }

    private static void SetType(SingleServiceFile file, string name, IReadOnlyList<InstanceType> types)
    {
        var type = types.FirstOrDefault(type => type.Name == name)
            ?? throw new FormatException($"use one of {string.Join(", ", types.Select(type => type.Name))}.");
        foreach (var amounts in (string[])[Limits, Reservations])
        {
            file.Set($"{amounts}.cpus", type.Cpus);
            file.Set($"{amounts}.memory", type.MemoryBytes);
        }
    }

    private static void MoveCapability(SingleServiceFile file, string capability, string from, string to)
    {
        foreach (var path in (string[])[from, to])
            file.GetList(path).RemoveAll(other => Normalize($"{other}") == Normalize(capability));
        file.GetList(to).Add(SingleServiceFile.Quote(capability));

        static string Normalize(string name) => name.ToUpperInvariant().Replace("CAP_", "", StringComparison.Ordinal);
    }
}
