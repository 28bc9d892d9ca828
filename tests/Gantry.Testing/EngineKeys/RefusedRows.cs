namespace Gantry.Testing.EngineKeys;

/// <summary>Keys that need features this machine lacks, or that are not supported yet.</summary>
internal static class RefusedRows
{
    /// <summary>
    /// Rows that the engine rejects when it starts the container. Its error shows that it received the setting.
    /// </summary>
    public static readonly IReadOnlyList<RefusedRow> ByEngine =
    [
        // Later engines give a privileged container only the capabilities that they have themselves.
        new("privileged", "strong", "privileged: true", "apply caps")
        {
            Needs = EngineNeed.FewerCapabilities,
            Until = "1.42",
        },
        new("post_start[].privileged", "lifted", "post_start: [{command: ['true'], privileged: true}]", "apply caps")
        {
            Needs = EngineNeed.FewerCapabilities,
            Until = "1.42",
        },
        new("storage_opt", "quota", "storage_opt: {size: 1G}", "--storage-opt is supported only for")
        {
            Needs = EngineNeed.ClassicImageStore,
        },
        new("runtime", "other", "runtime: no-such", "runtime specified no-such") { Until = "1.42" },
        new("runtime", "other", "runtime: no-such", "invalid runtime name: no-such") { Since = "1.45" },
        new(
            "gpus gpus[].capabilities gpus[].driver gpus[].count",
            "graphics",
            "gpus: [{driver: no-such, capabilities: [utility], count: 1}]",
            "could not select device driver \"no-such\" with capabilities: [[utility gpu]]"
        ),
        new(
            "deploy.resources.reservations.devices[].capabilities deploy.resources.reservations.devices[].driver deploy.resources.reservations.devices[].device_ids",
            "reserved",
            "deploy: {resources: {reservations: {devices: [{driver: none-such, capabilities: [tpu], device_ids: ['0']}]}}}",
            "could not select device driver \"none-such\" with capabilities: [[tpu]]"
        ),
        new("cpu_rt_period cpu_rt_runtime", "realtime", "cpu_rt_period: 1s\ncpu_rt_runtime: 400ms", "cpu.rt_runtime_us")
        {
            Needs = EngineNeed.FirstCgroups,
        },
        new(
            "volumes[].bind.create_host_path",
            "bound",
            "volumes: [{type: bind, source: /nowhere, target: /x, bind: {create_host_path: false}}]",
            "bind source path does not exist"
        ),
        new(
            "networks.*.ipv6_address",
            "six",
            "networks: {default: {ipv6_address: '2001:db8::7'}}",
            "user specified IP address is supported only when connecting to networks with user configured subnets"
        ),
    ];

    /// <summary>Rows that the deploy rejects before it changes anything.</summary>
    public static readonly IReadOnlyList<RefusedRow> AtDeploy =
    [
        new("annotations", "a", "annotations: {a: b}", "annotations needs Docker API 1.43 (Docker Engine 24.0)")
        {
            Until = "1.43",
        },
        new(
            "volumes[].bind.recursive",
            "a",
            "volumes: [{type: bind, source: /a, target: /b, read_only: true, bind: {recursive: readonly, create_host_path: false}}]",
            "volumes.bind.recursive needs Docker API 1.44 (Docker Engine 25.0)"
        )
        {
            Until = "1.44",
        },
        new(
            "volumes[].volume.subpath",
            "a",
            "volumes: [{type: volume, source: v, target: /v, volume: {subpath: a}}]\nFILE volumes: {v: }",
            "volumes.volume.subpath needs Docker API 1.45 (Docker Engine 26.0)"
        )
        {
            Until = "1.45",
        },
        new(
            "volumes[].image.subpath",
            "a",
            "volumes: [{type: image, source: busybox:1.36, target: /i, image: {subpath: bin}}]",
            "a mount of type image needs Docker API 1.48 (Docker Engine 28.0)"
        )
        {
            Until = "1.48",
        },
        new(
            "networks.*.interface_name",
            "a",
            "networks: {default: {interface_name: lan0}}",
            "networks.interface_name needs Docker API 1.48 (Docker Engine 28.0)"
        )
        {
            Until = "1.48",
        },
        new(
            "networks.*.gw_priority",
            "a",
            "networks: {default: {gw_priority: 1}}",
            "networks.gw_priority needs Docker API 1.48 (Docker Engine 28.0)"
        )
        {
            Until = "1.48",
        },
        new(
            "networks.*.mac_address",
            "a",
            "networks: {default: {priority: 9}, second: {mac_address: '02:42:ac:11:65:45'}}\nFILE networks: {second: }",
            "mac_address on a network other than the first needs Docker API 1.44 (Docker Engine 25.0)"
        )
        {
            Until = "1.44",
        },
        new(
            "ports[].host_ip",
            "b",
            "ports: [{target: 80, published: 81, host_ip: '::1'}]",
            "ports in ingress mode are only published on IPv4"
        ),
        new(
            "build",
            "e",
            "build: {context: .}\nimage: !reset null",
            "Service 'e' has 'build' but no 'image', and was not built: deploy from its folder with a machine that has Docker, or set the image to run."
        ),
    ];
}
