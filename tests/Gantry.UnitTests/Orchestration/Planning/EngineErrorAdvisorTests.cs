using Gantry.Model.Tasks;
using Gantry.Orchestration.Planning.Explaining;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Orchestration.Planning;

/// <summary>
/// What <c>gantry explain</c> advises where a container could not be made or started. The words are those of Docker
/// Engine 20.10.
/// </summary>
public sealed class EngineErrorAdvisorTests
{
    private const string Runc =
        "failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: ";

    [Theory]
    [InlineData(Runc + "unable to apply caps: operation not permitted: unknown", "remove privileged")]
    [InlineData("Unknown runtime specified no-such", "does not have this runtime")]
    [InlineData("unknown or invalid runtime name: no-such", "does not have this runtime")]
    [InlineData("could not select device driver \"\" with capabilities: [[gpu]]", "NVIDIA Container Toolkit")]
    [InlineData("failed to discover GPU vendor from CDI: no known GPU vendor found", "NVIDIA Container Toolkit")]
    [InlineData("AMD CDI spec not found", "NVIDIA Container Toolkit")]
    [InlineData("CDI device injection failed: unresolvable CDI devices nvidia.com/gpu=all", "NVIDIA Container Toolkit")]
    [InlineData(
        "invalid mount config for type \"bind\": bind source path does not exist: /no/such/dir",
        "create_host_path: true}"
    )]
    [InlineData(
        "error gathering device information while adding custom device \"/dev/nosuch\": no such file or directory",
        "has no such device. Correct `devices` of web"
    )]
    [InlineData("invalid CapAdd: unknown capability: \"CAP_NOPE\"", "Correct cap_add and cap_drop of web")]
    [InlineData("error looking up logging plugin nope: plugin \"nope\" not found", "Correct logging.driver of web")]
    [InlineData(
        "error looking up volume plugin nope: plugin \"nope\" not found",
        "Correct `driver` of the volumes of web"
    )]
    [InlineData("Requested CPUs are not available - requested 99, available: 0-1", "`cpuset` of web: node n1")]
    [InlineData(
        "Range of CPUs is from 0.01 to 2.00, as there are only 2 CPUs available",
        "limits.cpus of web: node n1"
    )]
    [InlineData("Minimum memory limit allowed is 6MB", "Raise mem_limit")]
    [InlineData("unable to find user nobodyatall: no matching entries in passwd file", "no such user or group")]
    [InlineData("Unable to find group nosuch: no matching entries in group file", "no such user or group")]
    [InlineData(
        Runc
            + "error during container init: error setting rlimits for ready process: error setting rlimit type 7: operation not permitted: unknown",
        "Reduce `ulimits` of web"
    )]
    [InlineData(
        Runc + "error during container init: open /proc/sys/net/nope: no such file or directory: unknown",
        "Correct `sysctls` of web"
    )]
    [InlineData(
        Runc
            + "error during container init: open sysctl net.nope file: unsafe procfs detected: openat2 fsmount:fscontext:proc/./sys/net/nope: no such file or directory",
        "Correct `sysctls` of web"
    )]
    [InlineData(
        "--storage-opt is supported only for overlay over xfs with 'pquota' mount option",
        "Remove storage_opt of web"
    )]
    [InlineData(
        Runc
            + "error during container init: error mounting \"/etc/hostname\" to rootfs at \"/etc\": mount /etc/hostname:/etc (via /proc/self/fd/6), flags: 0x5000: not a directory: unknown",
        "web mounts a file over a directory, or a directory over a file"
    )]
    [InlineData(
        Runc + "exec: \"/nope\": stat /nope: no such file or directory: unknown",
        "The command does not exist in the image"
    )]
    [InlineData(
        Runc + "exec: \"nope\": executable file not found in $PATH: unknown",
        "The command does not exist in the image"
    )]
    [InlineData(Runc + "exec: \"/etc\": permission denied: unknown", "The command cannot be executed")]
    [InlineData("something nobody has seen", "Correct the reported error and deploy again")]
    public void An_engine_error_comes_with_a_suggested_fix(string words, string advice)
    {
        var message = $"Docker could not start container 'shop_web.1': {words} (400).";

        var (fix, summary) = Explain(new ObservedTaskStatus(TaskState.Failed, default, message) { ContainerId = "c" });

        Assert.Contains(advice, fix, StringComparison.Ordinal);
        Wording.Check(fix);
        Assert.Contains(words, summary, StringComparison.Ordinal);
    }

    [Fact]
    public void A_process_exit_is_not_diagnosed_as_an_engine_error()
    {
        var ended = new ObservedTaskStatus(TaskState.Failed, default, "Exited with code 1: unknown capability.")
        {
            ContainerId = "c",
            StartedAt = default(DateTimeOffset),
            ExitCode = 1,
        };

        Assert.StartsWith("Check the logs: gantry logs ", Explain(ended).Fix, StringComparison.Ordinal);
    }

    private static (string Fix, string Summary) Explain(ObservedTaskStatus mode)
    {
        var samples = new SampleObjects();
        var (node, service) = (samples.Node("n1"), samples.Service("web"));
        var task = samples.Task(service, 1, node.Id) with { Observed = mode };
        var tx = SampleObjects.Draft();
        tx.Put(node);
        tx.Put(service);
        tx.Put(SampleObjects.Revision(service.Id, 1));
        tx.Put(task);
        var explanation = TaskExplainer.Explain(tx.State, task, default);
        return (explanation.Fix ?? "", explanation.Summary);
    }
}
