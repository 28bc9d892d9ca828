namespace Gantry.Testing.EngineKeys;

/// <summary>A key that no container shows, where it is seen instead, and by which test.</summary>
/// <param name="Key">The full key path. Includes all keys below it.</param>
/// <param name="Where">Where it is seen instead.</param>
/// <param name="Test">The file that has the test, without its folder.</param>
internal sealed record Elsewhere(string Key, string Where, string Test)
{
    private const string Read = "as the files are read";
    private const string Placed = "as the task is placed";
    private const string Due = "as the schedule is due";
    private const string Running = "as the job runs";
    private const string Updated = "as the service is updated";

    public static readonly IReadOnlyList<Elsewhere> All =
    [
        new(".name", Read, "LoadingRuleTests.cs"),
        new(".version", "in a warning", "version-2.txt"),
        new(".include", Read, "IncludeTests.cs"),
        new("include[]", Read, "IncludeTests.cs"),
        new("services.*.extends", Read, "ExtendsTests.cs"),
        new("services.*.profiles", Read, "ConsistencyTests.cs"),
        new("services.*.attach", "in a warning", "ContainerKeyTests.cs"),
        new("services.*.develop", "in a warning", "ContainerKeyTests.cs"),
        new(
            "services.*.healthcheck.start_interval",
            "in the deploy's warning where an engine is older",
            "OlderEngineTests.cs"
        ),
        new("services.*.build", "as the client builds", "DockerBuildCommandBuilderTests.cs"),
        new("services.*.depends_on", "as the task begins", "WellKnownStacksTests.cs"),
        new("services.*.platform", Placed, "FilterTests.cs"),
        new("services.*.deploy.placement", Placed, "FilterTests.cs"),
        new("services.*.deploy.resources.reservations.cpus", Placed, "FilterTests.cs"),
        new("services.*.deploy.resources.reservations.generic_resources", Placed, "CountedTests.cs"),
        new("services.*.x-gantry.affinity", Placed, "AffinityTests.cs"),
        new("services.*.x-gantry.anti_affinity", Placed, "AffinityTests.cs"),
        new("services.*.x-gantry.prefer", Placed, "PreferenceTests.cs"),
        new("services.*.x-gantry.disk", Placed, "StandaloneRouteTests.cs"),
        new("services.*.x-gantry.local_folders", Placed, "HostFolderTests.cs"),
        new("services.*.x-gantry.shared_folders", Placed, "HostFolderTests.cs"),
        new("services.*.x-gantry.strategy", Placed, "TaskPlacerTests.cs"),
        new("services.*.x-gantry.autoscale", "as the load changes", "AutoscaleTests.cs"),
        new("services.*.x-gantry.backup", "as a backup is made", "ScheduledBackupTests.cs"),
        new("services.*.x-gantry.image_update", "as the registry is asked", "ImageUpdateTests.cs"),
        new("services.*.x-gantry.standby", "as a standby copy is synced", "StandbyTests.cs"),
        new("volumes.*.x-gantry", "as the volume is exported", "NodeOperationTests.cs"),
        new("services.*.x-gantry.cron.history", Due, "JobTests.cs"),
        new("services.*.x-gantry.cron.timezone", Due, "JobTests.cs"),
        new("services.*.x-gantry.cron", Due, "JobTests.cs"),
        new("services.*.x-gantry.ingress", "as requests are answered", "IngressTests.cs"),
        new("services.*.x-gantry.job", Running, "JobTests.cs"),
        new("services.*.x-gantry.node_loss", "as a node is lost", "node-lost-policies.txt"),
        new("services.*.x-gantry.probe", "as the task comes into service", "ComposeKeyTests.cs"),
        new("services.*.x-gantry.probes", "as the task comes into service", "ProbedTaskTests.cs"),
        new("services.*.pre_start", "before the container starts", "InitContainerTests.cs"),
        new("services.*.pre_stop", "as the task stops", "ReleaseHookTests.cs"),
        new("services.*.pull_policy", "as the image is pulled", "TaskPullTests.cs"),
        new("services.*.pull_refresh_after", Read, "CurrentComposeTests.cs"),
        new("services.*.use_api_socket", Read, "CurrentComposeTests.cs"),
        new("services.*.deploy.endpoint_mode", "as its name is resolved", "MeshTests.cs"),
        new("services.*.deploy.restart_policy", "as a task has ended", "restart-policies.txt"),
        new("services.*.deploy.update_config.monitor", Updated, "BadReleaseTests.cs"),
        new("services.*.deploy.update_config", Updated, "ReleaseStrategyTests.cs"),
        new("services.*.deploy.rollback_config", "as an update is rolled back", "ReleaseStrategyTests.cs"),
        new("services.*.x-gantry.release.drain", "as the task stops", "ReleaseHookTests.cs"),
        new("services.*.x-gantry.release.pre_deploy", Updated, "ReleaseHookTests.cs"),
        new("services.*.x-gantry.release.quorum_group", Updated, "QuorumTests.cs"),
        new("services.*.x-gantry.release.max_error_rate", Updated, "RequestReleaseTests.cs"),
        new("services.*.x-gantry.release.watch", Updated, "RequestReleaseTests.cs"),
        new("services.*.x-gantry.release.progress_deadline", Updated, "ReleaseCommandTests.cs"),
        new("services.*.x-gantry.release.rollback", "as an update is rolled back", "StackReleaseTests.cs"),
        new("services.*.x-gantry.release", Updated, "ReleaseStrategyTests.cs"),
        new("services.*.volumes[].consistency", "in a warning", "ContainerKeyTests.cs"),
        new(
            "services.*.blkio_config.weight",
            "in the call to the engine, which leaves it out on kernels since 5.0",
            "ContainerBodyRows.cs"
        ),
        new(
            "services.*.blkio_config.weight_device",
            "in the call to the engine, which leaves it out on kernels since 5.0",
            "ContainerBodyRows.cs"
        ),
        new(
            "services.*.gpus[].device_ids",
            "in the call to the engine: no machine of the tests has a GPU",
            "ContainerBodyRows.cs"
        ),
        new(
            "services.*.gpus[].options",
            "in the call to the engine: no machine of the tests has a GPU",
            "ContainerBodyRows.cs"
        ),
        new(
            "services.*.deploy.resources.reservations.devices[].count",
            "in the call to the engine: no machine of the tests has a GPU",
            "ContainerBodyRows.cs"
        ),
        new(
            "services.*.deploy.resources.reservations.devices[].options",
            "in the call to the engine: no machine of the tests has a GPU",
            "ContainerBodyRows.cs"
        ),
        new("services.*.secrets", "in the container", "SecretTests.cs"),
        new("services.*.x-gantry.secret_env", "in the container", "SecretTests.cs"),
        new("services.*.configs", "in the container", "SecretTests.cs"),
        new(".secrets", "in the container", "SecretTests.cs"),
        new(".configs", "in the container", "SecretTests.cs"),
        new("secrets.*.driver", "in the container", "SecretPluginTests.cs"),
        new("secrets.*.driver_opts", "in the request to the plug-in", "SecretPluginTests.cs"),
        new(".x-gantry", Placed, "SingleHostTests.cs"),
        new("x-gantry.node", Placed, "SingleHostTests.cs"),
        new("x-gantry.files", "in the container", "FileMergeTests.cs"),
        new("x-gantry.keep_encrypted", "in the container", "SecretValueTests.cs"),
        new("secrets.*.x-gantry.generate", "in the container", "StoredSecretTests.cs"),
        new("secrets.*.x-gantry.stored", "in the container", "StoredSecretTests.cs"),
        new("secrets.*.x-gantry.unchecked", "in the container", "SecretValueTests.cs"),
        new("secrets.*.x-gantry", "in the container", "SopsTests.cs"),
        new("secrets.*.labels", "in `gantry secret inspect`", "SecretTests.cs"),
        new("configs.*.labels", "in `gantry config inspect`", "SecretTests.cs"),
        new("secrets.*", "in the container", "SecretTests.cs"),
        new("configs.*", "in the container", "SecretTests.cs"),
        new("networks.*.enable_ipv4", "in the refusal of false", "ConsistencyTests.cs"),
        new("networks.*.enable_ipv6", "in the container", "NetworkAddressTests.cs"),
        new("networks.*.ipam.config[].aux_addresses", "in the network", "NetworkAddressTests.cs"),
        new("networks.*.ipam.config[].gateway", "in the container", "NetworkAddressTests.cs"),
        new("networks.*.ipam.config[].ip_range", "in the container", "NetworkAddressTests.cs"),
        new("networks.*.ipam.driver", "in the refusal of any other", "ConsistencyTests.cs"),
    ];

    public bool Covers(string key) =>
        key == Key || (key.StartsWith(Key, StringComparison.Ordinal) && key[Key.Length] is '.' or '[');
}
