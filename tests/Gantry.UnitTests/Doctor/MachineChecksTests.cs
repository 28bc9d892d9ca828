using Gantry.Cli.Output;
using Gantry.Doctor;

namespace Gantry.UnitTests.Doctor;

/// <summary>Tests every machine check result and its message.</summary>
public sealed class MachineChecksTests
{
    private const UnixFileMode Own = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const long Gigabyte = 1L << 30;
    private static readonly DateTimeOffset Now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly EngineConnectionResult.Available Engine = new(
        "28.0.1",
        "1.48",
        "linux",
        IsRootless: false,
        "overlay2"
    );
    private static readonly KernelProbeResult Kernel = new(
        "6.1.0-18-amd64",
        KernelCheck.Features.ToDictionary(f => f, _ => (bool?)true),
        true,
        true,
        true,
        true
    );
    private static readonly DataFolderProbeResult Worker = new(
        "/d",
        Own,
        HasNode: true,
        CertificateEnd: Now.AddDays(60),
        RenewAt: Now.AddDays(20)
    );

    private static readonly MachineProbeResult Well = new(
        IsRoot: true,
        Worker,
        Engine,
        new CgroupProbeResult(2, ["cpu", "memory", "pids"]),
        Kernel,
        [new PortProbeResult("53", "names", PortRequirementLevel.Now, null, "move it")],
        [new DiskSpaceProbeResult("data disk", "/d", 100 * Gigabyte, 50 * Gigabyte)],
        new MemoryProbeResult(8 * Gigabyte, 4 * Gigabyte),
        new MtuProbeResult("eth0", 1500, "docker0", 1500),
        new ManagerProbeResult("https://m:4000", null, IsTrusted: true, ClockDifference: TimeSpan.FromSeconds(1)),
        TimeService: null
    );

    [Theory]
    [InlineData(524_288, "PASS open files: 524288 for")]
    [InlineData(4_096, "WARN open files: Only 4096 for")]
    public void Few_open_files_are_a_warning(long limit, string expected) =>
        Assert.Contains(
            expected,
            Format(
                MachineChecks.Evaluate(
                    Well with
                    {
                        Engine = Engine with { OpenFileLimit = limit },
                    },
                    "unix:///e.sock",
                    Now
                )
            ),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_healthy_worker_passes_every_check() =>
        Assert.Equal(
            """
            PASS role: worker, with data in /d
            PASS data directory: mode 0700
            PASS engine: 28.0.1, API 1.48, overlay2
            PASS cgroup: version 2, with cpu, memory and pids
            PASS kernel: Linux 6.1.0-18-amd64
            PASS kernel features: overlay, bridge, veth, nf_tables, br_netfilter, tun
            PASS packet rules: nftables and iptables
            PASS wireguard: wg
            PASS forwarding: net.ipv4.ip_forward is 1
            PASS port 53: free, needed for names
            PASS data disk: /d: 50GiB of 100GiB free (50 %)
            PASS memory: 4GiB of 8GiB available
            PASS clock: in sync with the clock of the manager
            PASS mtu: eth0 1500, docker0 1500
            PASS manager: https://m:4000, same cluster as this worker
            PASS certificate: valid until 2030-03-02, renewed automatically
            """,
            Format(MachineChecks.Evaluate(Well, "unix:///e.sock", Now))
        );

    [Fact]
    public void A_machine_without_a_role_skips_the_manager_and_certificate_checks()
    {
        var machine = Well with
        {
            Folder = new DataFolderProbeResult("/d", Mode: null),
            Manager = null,
            TimeService = "chronyd",
        };

        var checks = MachineChecks.Evaluate(machine, "unix:///e.sock", Now);

        Assert.All(checks, check => Assert.Equal(DoctorCheckResult.Pass, check.Result));
        Assert.Equal("synchronized by chronyd", checks.Single(c => c.Name == "clock").Detail);
        Assert.DoesNotContain(checks, c => c.Name is "manager" or "certificate");
    }

    [Fact]
    public void The_machine_role_is_detected_from_the_data_folder() =>
        Assert.Equal(
            """
            PASS role: server, with data in /d
            PASS data directory: mode 0700
            WARN role: /d is used by both a server and a worker. -> Give the server and the worker different data directories (--data-dir), or stop the worker: a server already includes one.
            FAIL data directory: /d has mode 0750: other users can read keys and state. -> chmod 700 /d
            PASS role: not set up yet: /d has no data of a server or worker
            PASS data directory: does not exist yet, will be created at the first start
            WARN user: Not running as root, so some processes and the content of the data directory may not be visible. -> sudo gantry doctor
            WARN role: Cannot read /d. -> Run as root: sudo gantry doctor
            PASS data directory: mode 0700
            FAIL role: It is broken. Join again. -> Restore the data directory from a backup, or follow the instructions in the message.
            PASS data directory: mode 0700
            """,
            Format([
                .. DataFolderCheck.Evaluate(new DataFolderProbeResult("/d", Own, HasServer: true), isRoot: true),
                .. DataFolderCheck.Evaluate(
                    new DataFolderProbeResult(
                        "/d",
                        Own | UnixFileMode.GroupRead | UnixFileMode.GroupExecute,
                        HasServer: true,
                        HasNode: true
                    ),
                    isRoot: true
                ),
                .. DataFolderCheck.Evaluate(new DataFolderProbeResult("/d", Mode: null), isRoot: false),
                .. DataFolderCheck.Evaluate(new DataFolderProbeResult("/d", Own, IsReadable: false), isRoot: true),
                .. DataFolderCheck.Evaluate(
                    new DataFolderProbeResult("/d", Own, HasNode: true, Problem: "It is broken. Join again."),
                    isRoot: true
                ),
            ])
        );

    [Fact]
    public void The_engine_must_respond_and_run_Linux_containers() =>
        Assert.Equal(
            """
            FAIL engine: No Docker socket found at unix:///e. -> Install and start Docker: apt-get install docker.io (dnf install moby-engine, apk add docker). Or specify its socket with --engine.
            FAIL engine: Permission denied while opening unix:///e. -> Run as root, or run usermod -aG docker $USER and log in again.
            FAIL engine: unix:///e: no process is listening on the socket. -> Restart Docker with systemctl restart docker. To see its log, run journalctl -u docker.
            FAIL engine: unix:///e: it speaks API 1.40. -> Install Docker Engine 20.10 or newer, or specify another socket with --engine.
            FAIL engine: Docker 28.0.1 runs windows containers, not Linux containers. -> Use a Docker Engine that runs Linux containers.
            WARN engine: Docker 28.0.1 runs in rootless mode: published ports and resource limits may not work. -> Use a Docker Engine that runs as root: --engine unix:///var/run/docker.sock
            """,
            Format(
                (
                    (EngineConnectionResult[])
                        [
                            new EngineConnectionResult.NoSocket(),
                            new EngineConnectionResult.PermissionDenied(),
                            new EngineConnectionResult.Unresponsive("no process is listening on the socket"),
                            new EngineConnectionResult.Unsupported("it speaks API 1.40"),
                            Engine with
                            {
                                Os = "windows",
                            },
                            Engine with
                            {
                                IsRootless = true,
                            },
                        ]
                ).Select(result => EngineCheck.Evaluate("unix:///e", result))
            )
        );

    [Theory]
    [InlineData("iptables+firewalld", false)]
    [InlineData("nftables", true)]
    [InlineData("nftables+firewalld", true)]
    public void An_engine_with_the_nftables_backend_fails(string backend, bool fails)
    {
        var report = Format([EngineCheck.Evaluate("unix:///e", Engine with { FirewallBackend = backend })]);

        Assert.Equal(fails, report.StartsWith("FAIL engine", StringComparison.Ordinal));
    }

    [Fact]
    public void Limits_need_cgroups_with_their_controllers() =>
        Assert.Equal(
            """
            FAIL cgroup: No cgroups are mounted. -> Run mount -t cgroup2 none /sys/fs/cgroup, and restart Docker.
            FAIL cgroup: Version 2 is missing the controllers memory: these resource limits are not enforced. -> Add cgroup_enable=memory swapaccount=1 to the kernel command line, and reboot.
            FAIL cgroup: Version 1 is missing the controllers cpu, pids: these resource limits are not enforced. -> Use a kernel that supports these cgroup controllers, or mount them if your distribution does not.
            WARN cgroup: cgroup version 1 is deprecated, and newer Docker versions will not support it. -> Add systemd.unified_cgroup_hierarchy=1 to the kernel command line, and reboot when convenient.
            """,
            Format(
                (
                    (CgroupProbeResult[])
                        [new(null, []), new(2, ["cpu", "pids"]), new(1, ["memory"]), new(1, ["cpu", "memory", "pids"])]
                ).Select(CgroupCheck.Evaluate)
            )
        );

    [Fact]
    public void Only_kernel_features_in_use_can_fail_a_check() =>
        Assert.Equal(
            """
            WARN kernel: Linux 4.9.0-13-amd64 is older than the oldest tested version. -> Use a distribution with Linux 4.18 or newer.
            FAIL kernel features: Missing kernel features: veth, nf_tables. Without them, containers have no network; ports cannot be published. -> Run modprobe -a veth nf_tables; if that fails, install the distribution's full kernel (linux-image-amd64, linux-modules-extra).
            WARN kernel features: Missing kernel features: overlay, br_netfilter, tun. Without them, Docker needs more disk space and time for images; firewall rules do not apply to traffic within a network; containers on different machines cannot reach each other, unless the kernel supports WireGuard. -> Run modprobe -a overlay br_netfilter tun, and add the names to /etc/modules-load.d/gantry.conf.
            WARN kernel features: Cannot determine whether the kernel supports bridge. -> Check with: modprobe -a bridge
            FAIL packet rules: The nftables library is missing: ports cannot be published. -> apt-get install nftables (dnf install nftables, apk add nftables)
            WARN packet rules: The iptables command is missing: Docker needs it, and Gantry cannot check whether the FORWARD policy is DROP. -> apt-get install iptables (dnf install iptables-nft, apk add iptables)
            FAIL forwarding: net.ipv4.ip_forward is 0: containers cannot reach external networks, and published ports do not respond. -> Run sysctl -w net.ipv4.ip_forward=1, and add it to /etc/sysctl.d/99-gantry.conf.
            WARN wireguard: The wg command is missing: containers on different machines cannot reach each other. -> apt-get install wireguard-tools wireguard-go (dnf install wireguard-tools, apk add wireguard-tools-wg)
            """,
            Format(
                (
                    (KernelProbeResult[])
                        [
                            Kernel with
                            {
                                Release = "4.9.0-13-amd64",
                            },
                            Without(false, "veth", "nf_tables", "tun"),
                            Without(false, "overlay", "br_netfilter", "tun"),
                            Without(null, "bridge"),
                            Kernel with
                            {
                                HasNft = false,
                                HasIptables = false,
                            },
                            Kernel with
                            {
                                HasIptables = false,
                            },
                            Kernel with
                            {
                                ForwardsPackets = false,
                            },
                            Kernel with
                            {
                                HasWireGuard = false,
                            },
                        ]
                )
                    .SelectMany(kernel => KernelCheck.Evaluate(kernel, engineRuns: true))
                    .Where(c => c.Result != DoctorCheckResult.Pass)
            )
        );

    [Fact]
    public void Disabled_forwarding_is_only_a_warning_while_the_engine_is_not_running() =>
        Assert.Equal(
            "WARN forwarding: net.ipv4.ip_forward is 0. -> Docker enables it when it starts. To enable it now: sysctl -w net.ipv4.ip_forward=1",
            Format(
                KernelCheck
                    .Evaluate(Kernel with { ForwardsPackets = false }, engineRuns: false)
                    .Where(c => c.Name == "forwarding")
            )
        );

    [Fact]
    public void A_port_is_reported_as_free_used_by_Gantry_or_in_conflict()
    {
        var free = new PortProbeResult("4000", "the API", PortRequirementLevel.Now, null, "take another");
        var nginx = new PortHolder("nginx", "process nginx (pid 8) on 0.0.0.0:4000");

        Assert.Equal(
            """
            PASS port 4000: free, needed for the API
            PASS port 4000: the API: process gantry (pid 8) on 0.0.0.0:4000
            FAIL port 4000: Process nginx (pid 8) on 0.0.0.0:4000 uses the port needed for the API. -> Stop that process, or take another.
            WARN port 4000: Process nginx (pid 8) on 0.0.0.0:4000 uses the port needed for the API if this machine becomes a server. -> Stop that process, or take another.
            WARN port 4000: Process nginx (pid 8) on 0.0.0.0:4000 uses the port needed for the API. -> Stop that process, or take another.
            FAIL port 4000: Another process on 0.0.0.0:4000 uses the port needed for the API. -> Run sudo gantry doctor to see which process uses the port. Stop that process, or take another.
            """,
            Format(
                (
                    (PortProbeResult[])
                        [
                            free,
                            free with
                            {
                                Holder = new PortHolder("gantry", "process gantry (pid 8) on 0.0.0.0:4000"),
                            },
                            free with
                            {
                                Holder = nginx,
                            },
                            free with
                            {
                                Holder = nginx,
                                Need = PortRequirementLevel.AsServer,
                            },
                            free with
                            {
                                Holder = nginx,
                                Need = PortRequirementLevel.Perhaps,
                            },
                            free with
                            {
                                Holder = new PortHolder(null, "another process on 0.0.0.0:4000"),
                            },
                        ]
                ).Select(PortCheck.Evaluate)
            )
        );
    }

    [Fact]
    public void Free_disk_space_warns_below_10_percent_and_fails_below_2_percent_or_half_a_gigabyte() =>
        Assert.Equal(
            """
            PASS data disk: /d: 10GiB of 100GiB free (10 %)
            WARN data disk: /d: 9GiB of 100GiB free (9 %). -> Free some space (du -xh --max-depth=2 /d shows the largest directories), or enlarge the disk.
            FAIL data disk: /d: 1GiB of 100GiB free (1 %). Changes and image pulls will soon fail. -> Free some space (du -xh --max-depth=2 /d shows the largest directories), or enlarge the disk.
            FAIL engine disk: /e: 477MiB of 954MiB free (49 %). Changes and image pulls will soon fail. -> Remove stopped containers and unused images with docker system prune, or enlarge the disk.
            PASS engine disk: /e: 477MiB of 954MiB free (50 %)
            """,
            Format(
                (
                    (DiskSpaceProbeResult[])
                        [
                            new("data disk", "/d", 100 * Gigabyte, 10 * Gigabyte),
                            new("data disk", "/d", 100 * Gigabyte, 9 * Gigabyte),
                            new("data disk", "/d", 100 * Gigabyte, Gigabyte),
                            new("engine disk", "/e", 1_000_000_000, 499_999_999),
                            new("engine disk", "/e", 1_000_000_000, 500_000_000),
                        ]
                ).Select(DiskSpaceCheck.Evaluate)
            )
        );

    [Fact]
    public void Low_memory_causes_a_warning()
    {
        var message = Format([MemoryCheck.Evaluate(new MemoryProbeResult(8 * Gigabyte, Gigabyte / 2))]);

        Assert.Matches("^WARN memory: 512MiB .*8GiB", message);
        Wording.Check(message);
    }

    [Fact]
    public void Clock_skew_warns_above_five_seconds_and_fails_above_five_minutes() =>
        Assert.Equal(
            """
            PASS clock: in sync with the clock of the manager
            WARN clock: The clock is 6.0s behind the manager's. -> Synchronize both clocks with NTP: apt-get install chrony (dnf install chrony, apk add chrony).
            WARN clock: The clock is 5m ahead of the manager's. -> Synchronize both clocks with NTP: apt-get install chrony (dnf install chrony, apk add chrony).
            FAIL clock: The clock is 5m ahead of the manager's: certificates and tokens are rejected. -> Synchronize both clocks with NTP: apt-get install chrony (dnf install chrony, apk add chrony).
            WARN clock: No time synchronization service is running: the clock may drift by minutes within weeks. -> apt-get install chrony (dnf install chrony, apk add chrony). Not needed in a container or virtual machine whose host synchronizes the clock.
            """,
            Format([
                ClockCheck.Evaluate(TimeSpan.FromSeconds(5), "manager"),
                ClockCheck.Evaluate(TimeSpan.FromSeconds(6), "manager"),
                ClockCheck.Evaluate(TimeSpan.FromSeconds(-300), "manager"),
                ClockCheck.Evaluate(TimeSpan.FromSeconds(-301), "manager"),
                ClockCheck.Evaluate(service: null),
            ])
        );

    [Fact]
    public void The_bridge_MTU_must_not_exceed_the_uplink_MTU() =>
        Assert.Equal(
            """
            PASS mtu: eth0 1500, docker0 1400
            WARN mtu: The MTU of docker0 (1500) is larger than that of eth0 (1400): large packets may be lost. -> Set "mtu": 1400 in /etc/docker/daemon.json, and restart Docker.
            PASS mtu: eth0 1400
            WARN mtu: This machine has no default route: registries and other machines may be unreachable. -> To add a default route: ip route add default via ADDRESS
            """,
            Format(
                (
                    (MtuProbeResult?[])
                        [
                            new("eth0", 1500, "docker0", 1400),
                            new("eth0", 1400, "docker0", 1500),
                            new("eth0", 1400, null, 0),
                            null,
                        ]
                ).Select(MtuCheck.Evaluate)
            )
        );

    [Fact]
    public void The_manager_must_answer_and_be_the_one_that_was_joined() =>
        Assert.Equal(
            """
            FAIL manager: Cannot reach https://m:4000: No route to host -> Check that gantry server is running there and that no firewall blocks TCP port 4000.
            FAIL manager: The certificate of https://m:4000 does not belong to this worker's cluster. -> Another server may be using that address, or someone may be intercepting the connection. Check that the address is correct. If the cluster is new, join it with a new token and an empty data directory.
            PASS manager: https://m:4000 responds; its join tokens start with gantry-join-1-ab
            WARN manager: https://m:4000 responds, but did not return a cluster CA. -> Check that this is the address of a Gantry server. 'gantry node token create' prints the correct address.
            """,
            Format(
                (
                    (ManagerProbeResult[])
                        [
                            new("https://m:4000", "Cannot reach https://m:4000: No route to host", null),
                            new("https://m:4000", null, IsTrusted: false),
                            new("https://m:4000", null, IsTrusted: null, "ab"),
                            new("https://m:4000", null, IsTrusted: null),
                        ]
                ).SelectMany(ManagerCheck.Evaluate)
            )
        );

    [Fact]
    public void An_expired_or_unrenewed_certificate_is_reported() =>
        Assert.Equal(
            """
            FAIL certificate: The node's certificate expired on 2029-12-31: managers reject it. -> Check the clock, and start Gantry: it renews the certificate when it reaches a manager. If the CA was rotated meanwhile, join again with a new token.
            WARN certificate: The node's certificate expires on 2030-01-11 and should have been renewed on 2029-12-30. -> Check that gantry worker is running, and see its log for the reason why the certificate was not renewed.
            """,
            Format([
                .. WorkerCertificateCheck.Evaluate(Worker with { CertificateEnd = Now.AddSeconds(-1) }, Now),
                .. WorkerCertificateCheck.Evaluate(
                    Worker with
                    {
                        CertificateEnd = Now.AddDays(10),
                        RenewAt = Now.AddDays(-2),
                    },
                    Now
                ),
            ])
        );

    [Fact]
    public void The_data_folder_of_a_promoted_worker_passes() =>
        Assert.All(
            DataFolderCheck.Evaluate(
                new DataFolderProbeResult("/d", Own, HasServer: true, HasNode: true) { IsReplicated = true },
                isRoot: true
            ),
            check => Assert.Equal(DoctorCheckResult.Pass, check.Result)
        );

    private static KernelProbeResult Without(bool? has, params string[] features) =>
        Kernel with
        {
            Features = Kernel.Features.ToDictionary(f => f.Key, f => features.Contains(f.Key) ? has : f.Value),
        };

    private static string Format(IEnumerable<DoctorCheck> checks) =>
        string.Join(
            '\n',
            checks.Select(c =>
                $"{c.Result.ToString().ToUpperInvariant()} {c.Name}: {c.Detail}{(c.Fix is null ? "" : $" -> {c.Fix}")}"
            )
        );
}
