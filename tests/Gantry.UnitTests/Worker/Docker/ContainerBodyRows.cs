namespace Gantry.UnitTests.Worker.Docker;

/// <summary>One row or more for every member of a container's spec.</summary>
internal static class ContainerBodyRows
{
    private const string OnNetwork =
        """{"HostConfig":{"NetworkMode":"shop_n"},"NetworkingConfig":{"EndpointsConfig":{"shop_n":{}}}}""";

    private const string Published =
        """{"HostConfig":{"PortBindings":{"80/tcp":[{"HostIp":"","HostPort":"8080"}]}},"ExposedPorts":{"80/tcp":{}}}""";

    // Each row has the member, a spec that sets it, and how the body differs from that of an empty spec.
    public static readonly (string Member, string Spec, string Body)[] All =
    [
        ("command", """{"command":["a","b c"]}""", """{"Cmd":["a","b c"]}"""),
        ("command", """{"command":[]}""", """{"Cmd":[]}"""),
        ("entrypoint", """{"entrypoint":["/run.sh"]}""", """{"Entrypoint":["/run.sh"]}"""),
        ("entrypoint", """{"entrypoint":[]}""", """{"Entrypoint":[]}"""),
        ("environment", """{"environment":{"B":"x=y","A":""}}""", """{"Env":["A=","B=x=y"]}"""),
        ("labels", """{"labels":{"team":"blue"}}""", """{"Labels":{"team":"blue"}}"""),
        ("user", """{"user":"77:78"}""", """{"User":"77:78"}"""),
        ("workingDir", """{"workingDir":"/srv"}""", """{"WorkingDir":"/srv"}"""),
        ("hostname", """{"hostname":"box"}""", """{"Hostname":"box"}"""),
        ("init", """{"init":true}""", """{"HostConfig":{"Init":true}}"""),
        ("init", """{"init":false}""", """{"HostConfig":{"Init":false}}"""),
        ("readOnly", """{"readOnly":true}""", """{"HostConfig":{"ReadonlyRootfs":true}}"""),
        ("tty", """{"tty":true}""", """{"Tty":true}"""),
        ("stdinOpen", """{"stdinOpen":true}""", """{"OpenStdin":true}"""),
        ("capAdd", """{"capAdd":["NET_ADMIN","SYS_TIME"]}""", """{"HostConfig":{"CapAdd":["NET_ADMIN","SYS_TIME"]}}"""),
        ("capDrop", """{"capDrop":["ALL"]}""", """{"HostConfig":{"CapDrop":["ALL"]}}"""),
        ("extraHosts", """{"extraHosts":["far:10.9.8.7"]}""", """{"HostConfig":{"ExtraHosts":["far:10.9.8.7"]}}"""),
        (
            "ulimits.name",
            """{"ulimits":[{"name":"nofile","soft":-1,"hard":-1}]}""",
            """{"HostConfig":{"Ulimits":[{"Name":"nofile","Soft":-1,"Hard":-1}]}}"""
        ),
        (
            "ulimits.soft",
            """{"ulimits":[{"name":"core","soft":1,"hard":9}]}""",
            """{"HostConfig":{"Ulimits":[{"Name":"core","Soft":1,"Hard":9}]}}"""
        ),
        (
            "ulimits.hard",
            """{"ulimits":[{"name":"core","soft":0,"hard":9}]}""",
            """{"HostConfig":{"Ulimits":[{"Name":"core","Soft":0,"Hard":9}]}}"""
        ),
        (
            "sysctls",
            """{"sysctls":{"net.core.somaxconn":"99"}}""",
            """{"HostConfig":{"Sysctls":{"net.core.somaxconn":"99"}}}"""
        ),
        ("shmSizeBytes", """{"shmSizeBytes":8388608}""", """{"HostConfig":{"ShmSize":8388608}}"""),
        (
            "logging.driver",
            """{"logging":{"driver":"none","options":{}}}""",
            """{"HostConfig":{"LogConfig":{"Type":"none","Config":{}}}}"""
        ),
        (
            "logging.options",
            """{"logging":{"driver":"local","options":{"max-size":"1m"}}}""",
            """{"HostConfig":{"LogConfig":{"Type":"local","Config":{"max-size":"1m"}}}}"""
        ),
        ("stopSignal", """{"stopSignal":"SIGUSR1"}""", """{"StopSignal":"SIGUSR1"}"""),
        ("stopGracePeriod", """{"stopGracePeriod":"00:01:30"}""", """{"StopTimeout":90}"""),
        ("stopGracePeriod", """{"stopGracePeriod":"00:00:01.5000000"}""", """{"StopTimeout":2}"""),
        ("limits.cpuNanos", """{"limits":{"cpuNanos":250000000}}""", """{"HostConfig":{"NanoCpus":250000000}}"""),
        ("limits.memoryBytes", """{"limits":{"memoryBytes":67108864}}""", """{"HostConfig":{"Memory":67108864}}"""),
        ("limits.pids", """{"limits":{"pids":64}}""", """{"HostConfig":{"PidsLimit":64}}"""),
        (
            "reservation.memoryBytes",
            """{"reservation":{"memoryBytes":33554432}}""",
            """{"HostConfig":{"MemoryReservation":33554432}}"""
        ),
        ("healthCheck.test", """{"healthCheck":{"test":["NONE"]}}""", """{"Healthcheck":{"Test":["NONE"]}}"""),
        (
            "healthCheck.test",
            """{"healthCheck":{"test":["CMD","true"]}}""",
            """{"Healthcheck":{"Test":["CMD","true"]}}"""
        ),
        (
            "healthCheck.test",
            """{"healthCheck":{"test":["CMD-SHELL","a || b"]}}""",
            """{"Healthcheck":{"Test":["CMD-SHELL","a || b"]}}"""
        ),
        (
            "healthCheck.interval",
            """{"healthCheck":{"test":[],"interval":"00:00:02"}}""",
            """{"Healthcheck":{"Interval":2000000000}}"""
        ),
        (
            "healthCheck.timeout",
            """{"healthCheck":{"test":[],"timeout":"00:00:00.0010000"}}""",
            """{"Healthcheck":{"Timeout":1000000}}"""
        ),
        (
            "healthCheck.startPeriod",
            """{"healthCheck":{"test":[],"startPeriod":"00:00:03"}}""",
            """{"Healthcheck":{"StartPeriod":3000000000}}"""
        ),
        (
            "healthCheck.startInterval",
            """{"healthCheck":{"test":[],"startInterval":"00:00:00.1000000"}}""",
            """{"Healthcheck":{"StartInterval":100000000}}"""
        ),
        ("healthCheck.retries", """{"healthCheck":{"test":[],"retries":9}}""", """{"Healthcheck":{"Retries":9}}"""),
        (
            "volumesFrom",
            """{"volumesFrom":"shop-db.1.abc:ro"}""",
            """{"HostConfig":{"VolumesFrom":["shop-db.1.abc:ro"]}}"""
        ),
        (
            "mounts.source",
            """{"mounts":[{"source":"shop_data","target":"/v"}]}""",
            """{"HostConfig":{"Mounts":[{"Type":"volume","Source":"shop_data","Target":"/v"}]}}"""
        ),
        (
            "mounts.target",
            """{"mounts":[{"target":"/anonymous"}]}""",
            """{"HostConfig":{"Mounts":[{"Type":"volume","Target":"/anonymous"}]}}"""
        ),
        (
            "mounts.type",
            """{"mounts":[{"type":"bind","source":"/a","target":"/b"}]}""",
            """{"HostConfig":{"Mounts":[{"Type":"bind","Source":"/a","Target":"/b"}]}}"""
        ),
        ("mounts.type", """{"mounts":[{"type":"tmpfs","target":"/t"}]}""", """{"HostConfig":{"Tmpfs":{"/t":""}}}"""),
        (
            "mounts.readOnly",
            """{"mounts":[{"target":"/v","readOnly":true}]}""",
            """{"HostConfig":{"Mounts":[{"Type":"volume","Target":"/v","ReadOnly":true}]}}"""
        ),
        (
            "mounts.readOnly",
            """{"mounts":[{"type":"bind","source":"/a","target":"/b","readOnly":true,"createHostPath":true}]}""",
            """{"HostConfig":{"Binds":["/a:/b:ro"]}}"""
        ),
        (
            "mounts.createHostPath",
            """{"mounts":[{"type":"bind","source":"/a","target":"/b","createHostPath":true}]}""",
            """{"HostConfig":{"Binds":["/a:/b:rw"]}}"""
        ),
        (
            "mounts.propagation",
            """{"mounts":[{"type":"bind","source":"/a","target":"/b","propagation":"rslave"}]}""",
            """{"HostConfig":{"Mounts":[{"Type":"bind","Source":"/a","Target":"/b","BindOptions":{"Propagation":"rslave"}}]}}"""
        ),
        (
            "mounts.propagation",
            """{"mounts":[{"type":"bind","source":"/a","target":"/b","createHostPath":true,"propagation":"shared"}]}""",
            """{"HostConfig":{"Binds":["/a:/b:rw,shared"]}}"""
        ),
        (
            "mounts.seLinux",
            """{"mounts":[{"type":"bind","source":"/a","target":"/b","createHostPath":true,"seLinux":"Z"}]}""",
            """{"HostConfig":{"Binds":["/a:/b:rw,Z"]}}"""
        ),
        (
            "mounts.seLinux",
            """{"mounts":[{"source":"shop_data","target":"/v","readOnly":true,"seLinux":"z"}]}""",
            """{"HostConfig":{"Binds":["shop_data:/v:ro,z"]}}"""
        ),
        (
            "mounts.seLinux",
            """{"mounts":[{"source":"shop_data","target":"/v","seLinux":"z","noCopy":true}]}""",
            """{"HostConfig":{"Binds":["shop_data:/v:rw,z,nocopy"]}}"""
        ),
        (
            "mounts.noCopy",
            """{"mounts":[{"source":"shop_data","target":"/v","noCopy":true}]}""",
            """{"HostConfig":{"Mounts":[{"Type":"volume","Source":"shop_data","Target":"/v","VolumeOptions":{"NoCopy":true}}]}}"""
        ),
        (
            "mounts.sizeBytes",
            """{"mounts":[{"type":"tmpfs","target":"/t","sizeBytes":4096}]}""",
            """{"HostConfig":{"Tmpfs":{"/t":"size=4096"}}}"""
        ),
        (
            "mounts.mode",
            """{"mounts":[{"type":"tmpfs","target":"/t","mode":1023}]}""",
            """{"HostConfig":{"Tmpfs":{"/t":"mode=1777"}}}"""
        ),
        (
            "mounts.tmpfsOptions",
            """{"mounts":[{"type":"tmpfs","target":"/t","tmpfsOptions":"uid=5"}]}""",
            """{"HostConfig":{"Tmpfs":{"/t":"uid=5"}}}"""
        ),
        (
            "mounts.tmpfsOptions",
            """{"mounts":[{"type":"tmpfs","target":"/run","sizeBytes":67108864,"mode":493,"tmpfsOptions":"uid=5,noexec"}]}""",
            """{"HostConfig":{"Tmpfs":{"/run":"size=67108864,mode=0755,uid=5,noexec"}}}"""
        ),
        (
            "mounts.tmpfsOptions",
            """{"mounts":[{"type":"tmpfs","target":"/t","readOnly":true,"tmpfsOptions":"uid=5"}]}""",
            """{"HostConfig":{"Tmpfs":{"/t":"ro,uid=5"}}}"""
        ),
        (
            "networks.network",
            """{"networks":[{"network":"shop_n","aliases":[]},{"network":"shop_joined-before-the-start","aliases":[]}]}""",
            OnNetwork
        ),
        (
            "networks.ipv4Address",
            """{"networks":[{"network":"n","aliases":[],"ipv4Address":"10.1.2.3"}]}""",
            """{"HostConfig":{"NetworkMode":"n"},"NetworkingConfig":{"EndpointsConfig":{"n":{"IPAMConfig":{"IPv4Address":"10.1.2.3"}}}}}"""
        ),
        ("hostPorts.target", """{"hostPorts":[{"target":80,"published":8080,"mode":"host"}]}""", Published),
        (
            "hostPorts.published",
            """{"hostPorts":[{"target":80},{"target":80,"published":81}]}""",
            """{"HostConfig":{"PortBindings":{"80/tcp":[{"HostIp":"","HostPort":""},{"HostIp":"","HostPort":"81"}]}},"ExposedPorts":{"80/tcp":{}}}"""
        ),
        (
            "hostPorts.protocol",
            """{"hostPorts":[{"target":53,"published":53,"protocol":"udp"}]}""",
            """{"HostConfig":{"PortBindings":{"53/udp":[{"HostIp":"","HostPort":"53"}]}},"ExposedPorts":{"53/udp":{}}}"""
        ),
        (
            "hostPorts.protocol",
            """{"hostPorts":[{"target":53,"published":53,"protocol":"sctp"}]}""",
            """{"HostConfig":{"PortBindings":{"53/sctp":[{"HostIp":"","HostPort":"53"}]}},"ExposedPorts":{"53/sctp":{}}}"""
        ),
        (
            "hostPorts.chosenFrom.first",
            """{"hostPorts":[{"target":80,"chosenFrom":{"first":8000,"last":8002}}]}""",
            """{"HostConfig":{"PortBindings":{"80/tcp":[{"HostIp":"","HostPort":"8000-8002"}]}},"ExposedPorts":{"80/tcp":{}}}"""
        ),
        (
            "hostPorts.chosenFrom.last",
            """{"hostPorts":[{"target":80,"chosenFrom":{"first":8000,"last":8003}}]}""",
            """{"HostConfig":{"PortBindings":{"80/tcp":[{"HostIp":"","HostPort":"8000-8003"}]}},"ExposedPorts":{"80/tcp":{}}}"""
        ),
        (
            "hostPorts.hostIp",
            """{"hostPorts":[{"target":80,"published":81,"hostIp":"::1"}]}""",
            """{"HostConfig":{"PortBindings":{"80/tcp":[{"HostIp":"::1","HostPort":"81"}]}},"ExposedPorts":{"80/tcp":{}}}"""
        ),
        ("privileged", """{"privileged":true}""", """{"HostConfig":{"Privileged":true}}"""),
        (
            "securityOpt",
            """{"securityOpt":["label=disable"]}""",
            """{"HostConfig":{"SecurityOpt":["label=disable"]}}"""
        ),
        (
            "securityOpt",
            """{"securityOpt":["systempaths=unconfined"]}""",
            """{"HostConfig":{"MaskedPaths":[],"ReadonlyPaths":[]}}"""
        ),
        ("groupAdd", """{"groupAdd":["audio","7"]}""", """{"HostConfig":{"GroupAdd":["audio","7"]}}"""),
        ("namespaces.network", """{"namespaces":{"network":"host"}}""", """{"HostConfig":{"NetworkMode":"host"}}"""),
        ("namespaces.pid", """{"namespaces":{"pid":"host"}}""", """{"HostConfig":{"PidMode":"host"}}"""),
        ("namespaces.ipc", """{"namespaces":{"ipc":"shareable"}}""", """{"HostConfig":{"IpcMode":"shareable"}}"""),
        ("namespaces.uts", """{"namespaces":{"uts":"host"}}""", """{"HostConfig":{"UTSMode":"host"}}"""),
        ("namespaces.user", """{"namespaces":{"user":"host"}}""", """{"HostConfig":{"UsernsMode":"host"}}"""),
        (
            "namespaces.cgroup",
            """{"namespaces":{"cgroup":"private"}}""",
            """{"HostConfig":{"CgroupnsMode":"private"}}"""
        ),
        (
            "devices.mapped.source",
            """{"devices":{"mapped":[{"source":"/dev/a","target":"/dev/a"}]}}""",
            """{"HostConfig":{"Devices":[{"PathOnHost":"/dev/a","PathInContainer":"/dev/a","CgroupPermissions":"rwm"}]}}"""
        ),
        (
            "devices.mapped.target",
            """{"devices":{"mapped":[{"source":"/dev/a","target":"/dev/b"}]}}""",
            """{"HostConfig":{"Devices":[{"PathOnHost":"/dev/a","PathInContainer":"/dev/b","CgroupPermissions":"rwm"}]}}"""
        ),
        (
            "devices.mapped.permissions",
            """{"devices":{"mapped":[{"source":"/dev/a","target":"/dev/a","permissions":"r"}]}}""",
            """{"HostConfig":{"Devices":[{"PathOnHost":"/dev/a","PathInContainer":"/dev/a","CgroupPermissions":"r"}]}}"""
        ),
        (
            "devices.cgroupRules",
            """{"devices":{"cgroupRules":["c 1:3 mr"]}}""",
            """{"HostConfig":{"DeviceCgroupRules":["c 1:3 mr"]}}"""
        ),
        (
            "devices.requests.capabilities",
            """{"devices":{"requests":[{"capabilities":["gpu","compute"]}]}}""",
            """{"HostConfig":{"DeviceRequests":[{"Capabilities":[["gpu","compute"]]}]}}"""
        ),
        (
            "devices.requests.count",
            """{"devices":{"requests":[{"capabilities":["gpu"],"count":-1}]}}""",
            """{"HostConfig":{"DeviceRequests":[{"Count":-1,"Capabilities":[["gpu"]]}]}}"""
        ),
        (
            "devices.requests.ids",
            """{"devices":{"requests":[{"capabilities":["gpu"],"ids":["0"]}]}}""",
            """{"HostConfig":{"DeviceRequests":[{"DeviceIDs":["0"],"Capabilities":[["gpu"]]}]}}"""
        ),
        (
            "devices.requests.driver",
            """{"devices":{"requests":[{"capabilities":["gpu"],"driver":"nvidia"}]}}""",
            """{"HostConfig":{"DeviceRequests":[{"Driver":"nvidia","Capabilities":[["gpu"]]}]}}"""
        ),
        (
            "devices.requests.options",
            """{"devices":{"requests":[{"capabilities":["gpu"],"options":{"a":"b"}}]}}""",
            """{"HostConfig":{"DeviceRequests":[{"Capabilities":[["gpu"]],"Options":{"a":"b"}}]}}"""
        ),
        ("runtime", """{"runtime":"runsc"}""", """{"HostConfig":{"Runtime":"runsc"}}"""),
        ("cgroupParent", """{"cgroupParent":"m"}""", """{"HostConfig":{"CgroupParent":"m"}}"""),
        ("cpu.shares", """{"cpu":{"shares":73}}""", """{"HostConfig":{"CpuShares":73}}"""),
        ("cpu.periodMicros", """{"cpu":{"periodMicros":50000}}""", """{"HostConfig":{"CpuPeriod":50000}}"""),
        ("cpu.quotaMicros", """{"cpu":{"quotaMicros":-1}}""", """{"HostConfig":{"CpuQuota":-1}}"""),
        (
            "cpu.realtimePeriodMicros",
            """{"cpu":{"realtimePeriodMicros":1400}}""",
            """{"HostConfig":{"CpuRealtimePeriod":1400}}"""
        ),
        (
            "cpu.realtimeRuntimeMicros",
            """{"cpu":{"realtimeRuntimeMicros":400}}""",
            """{"HostConfig":{"CpuRealtimeRuntime":400}}"""
        ),
        ("cpu.set", """{"cpu":{"set":"0,1"}}""", """{"HostConfig":{"CpusetCpus":"0,1"}}"""),
        ("memory.withSwapBytes", """{"memory":{"withSwapBytes":-1}}""", """{"HostConfig":{"MemorySwap":-1}}"""),
        ("memory.swappiness", """{"memory":{"swappiness":0}}""", """{"HostConfig":{"MemorySwappiness":0}}"""),
        (
            "memory.oomKillDisable",
            """{"memory":{"oomKillDisable":true}}""",
            """{"HostConfig":{"OomKillDisable":true}}"""
        ),
        ("memory.oomScoreAdj", """{"memory":{"oomScoreAdj":-500}}""", """{"HostConfig":{"OomScoreAdj":-500}}"""),
        ("blockIo.weight", """{"blockIo":{"weight":300}}""", """{"HostConfig":{"BlkioWeight":300}}"""),
        (
            "blockIo.weightDevices.path",
            """{"blockIo":{"weightDevices":[{"path":"/dev/a","weight":20}]}}""",
            """{"HostConfig":{"BlkioWeightDevice":[{"Path":"/dev/a","Weight":20}]}}"""
        ),
        (
            "blockIo.weightDevices.weight",
            """{"blockIo":{"weightDevices":[{"path":"/dev/a","weight":30}]}}""",
            """{"HostConfig":{"BlkioWeightDevice":[{"Path":"/dev/a","Weight":30}]}}"""
        ),
        (
            "blockIo.readBytes.path",
            """{"blockIo":{"readBytes":[{"path":"/dev/a","perSecond":7}]}}""",
            """{"HostConfig":{"BlkioDeviceReadBps":[{"Path":"/dev/a","Rate":7}]}}"""
        ),
        (
            "blockIo.readBytes.perSecond",
            """{"blockIo":{"readBytes":[{"path":"/dev/a","perSecond":8}]}}""",
            """{"HostConfig":{"BlkioDeviceReadBps":[{"Path":"/dev/a","Rate":8}]}}"""
        ),
        (
            "blockIo.readOperations.path",
            """{"blockIo":{"readOperations":[{"path":"/dev/a","perSecond":7}]}}""",
            """{"HostConfig":{"BlkioDeviceReadIOps":[{"Path":"/dev/a","Rate":7}]}}"""
        ),
        (
            "blockIo.readOperations.perSecond",
            """{"blockIo":{"readOperations":[{"path":"/dev/a","perSecond":8}]}}""",
            """{"HostConfig":{"BlkioDeviceReadIOps":[{"Path":"/dev/a","Rate":8}]}}"""
        ),
        (
            "blockIo.writeBytes.path",
            """{"blockIo":{"writeBytes":[{"path":"/dev/a","perSecond":7}]}}""",
            """{"HostConfig":{"BlkioDeviceWriteBps":[{"Path":"/dev/a","Rate":7}]}}"""
        ),
        (
            "blockIo.writeBytes.perSecond",
            """{"blockIo":{"writeBytes":[{"path":"/dev/a","perSecond":8}]}}""",
            """{"HostConfig":{"BlkioDeviceWriteBps":[{"Path":"/dev/a","Rate":8}]}}"""
        ),
        (
            "blockIo.writeOperations.path",
            """{"blockIo":{"writeOperations":[{"path":"/dev/a","perSecond":7}]}}""",
            """{"HostConfig":{"BlkioDeviceWriteIOps":[{"Path":"/dev/a","Rate":7}]}}"""
        ),
        (
            "blockIo.writeOperations.perSecond",
            """{"blockIo":{"writeOperations":[{"path":"/dev/a","perSecond":8}]}}""",
            """{"HostConfig":{"BlkioDeviceWriteIOps":[{"Path":"/dev/a","Rate":8}]}}"""
        ),
        ("storageOptions", """{"storageOptions":{"size":"1G"}}""", """{"HostConfig":{"StorageOpt":{"size":"1G"}}}"""),
        ("annotations", """{"annotations":{"a":"b"}}""", """{"HostConfig":{"Annotations":{"a":"b"}}}"""),
        ("domainname", """{"domainname":"example.com"}""", """{"Domainname":"example.com"}"""),
        ("macAddress", """{"macAddress":"02:42:ac:11:65:43"}""", """{"MacAddress":"02:42:ac:11:65:43"}"""),
        ("dns.search", """{"dns":{"search":["example.com"]}}""", """{"HostConfig":{"DnsSearch":["example.com"]}}"""),
        ("dns.options", """{"dns":{"options":["ndots:2"]}}""", """{"HostConfig":{"DnsOptions":["ndots:2"]}}"""),
        (
            "expose",
            """{"expose":["80","7000-7001/udp"]}""",
            """{"ExposedPorts":{"80/tcp":{},"7000/udp":{},"7001/udp":{}}}"""
        ),
        (
            "mounts.subpath",
            """{"mounts":[{"type":"image","source":"assets","target":"/v","subpath":"a"}]}""",
            """{"HostConfig":{"Mounts":[{"Type":"image","Source":"assets","Target":"/v","ImageOptions":{"Subpath":"a"}}]}}"""
        ),
        (
            "mounts.subpath",
            """{"mounts":[{"source":"shop_data","target":"/v","subpath":"a"}]}""",
            """{"HostConfig":{"Mounts":[{"Type":"volume","Source":"shop_data","Target":"/v","VolumeOptions":{"Subpath":"a"}}]}}"""
        ),
        (
            "mounts.labels",
            """{"mounts":[{"target":"/v","labels":{"a":"b"}}]}""",
            """{"HostConfig":{"Mounts":[{"Type":"volume","Target":"/v","VolumeOptions":{"Labels":{"a":"b"}}}]}}"""
        ),
        (
            "mounts.recursive",
            """{"mounts":[{"type":"bind","source":"/a","target":"/b","recursive":"disabled"}]}""",
            """{"HostConfig":{"Mounts":[{"Type":"bind","Source":"/a","Target":"/b","BindOptions":{"NonRecursive":true}}]}}"""
        ),
        (
            "mounts.recursive",
            """{"mounts":[{"type":"bind","source":"/a","target":"/b","readOnly":true,"createHostPath":true,"recursive":"writable"}]}""",
            """{"HostConfig":{"Mounts":[{"Type":"bind","Source":"/a","Target":"/b","ReadOnly":true,"BindOptions":{"CreateMountpoint":true,"ReadOnlyNonRecursive":true}}]}}"""
        ),
        (
            "mounts.recursive",
            """{"mounts":[{"type":"bind","source":"/a","target":"/b","readOnly":true,"recursive":"readonly"}]}""",
            """{"HostConfig":{"Mounts":[{"Type":"bind","Source":"/a","Target":"/b","ReadOnly":true,"BindOptions":{"ReadOnlyForceRecursive":true}}]}}"""
        ),
        (
            "networks.ipv6Address",
            """{"networks":[{"network":"n","aliases":[],"ipv6Address":"2001:db8::7"}]}""",
            """{"HostConfig":{"NetworkMode":"n"},"NetworkingConfig":{"EndpointsConfig":{"n":{"IPAMConfig":{"IPv6Address":"2001:db8::7"}}}}}"""
        ),
        (
            "networks.linkLocalIps",
            """{"networks":[{"network":"n","aliases":[],"linkLocalIps":["169.254.8.7"]}]}""",
            """{"HostConfig":{"NetworkMode":"n"},"NetworkingConfig":{"EndpointsConfig":{"n":{"IPAMConfig":{"LinkLocalIPs":["169.254.8.7"]}}}}}"""
        ),
        (
            "networks.macAddress",
            """{"networks":[{"network":"n","aliases":[],"macAddress":"02:42:ac:11:65:44"}]}""",
            """{"HostConfig":{"NetworkMode":"n"},"NetworkingConfig":{"EndpointsConfig":{"n":{}}},"MacAddress":"02:42:ac:11:65:44"}"""
        ),
        (
            "networks.driverOptions",
            """{"networks":[{"network":"n","aliases":[],"driverOptions":{"a":"b"}}]}""",
            """{"HostConfig":{"NetworkMode":"n"},"NetworkingConfig":{"EndpointsConfig":{"n":{"DriverOpts":{"a":"b"}}}}}"""
        ),
        (
            "networks.interfaceName",
            """{"networks":[{"network":"n","aliases":[],"interfaceName":"lan0"}]}""",
            """{"HostConfig":{"NetworkMode":"n"},"NetworkingConfig":{"EndpointsConfig":{"n":{"DriverOpts":{"com.docker.network.endpoint.ifname":"lan0"}}}}}"""
        ),
        (
            "networks.gatewayPriority",
            """{"networks":[{"network":"n","aliases":[],"gatewayPriority":0}]}""",
            """{"HostConfig":{"NetworkMode":"n"},"NetworkingConfig":{"EndpointsConfig":{"n":{"GwPriority":0}}}}"""
        ),
        // These do not affect the create body. The pinned image is passed separately, the worker pulls and probes,
        // Gantry's DNS handles aliases and upstream servers, the scheduler tracks reservations, and the manager handles
        // changes.
        ("image", """{"image":"other:2"}""", "{}"),
        ("imageDigest", """{"imageDigest":"sha256:1"}""", "{}"),
        ("pullAfter", """{"pullAfter":"1.00:00:00"}""", "{}"),
        ("pullPolicy", """{"pullPolicy":"always"}""", "{}"),
        ("probes.kind", """{"probes":[{"kind":"tcp","port":80}]}""", "{}"),
        ("probes.port", """{"probes":[{"port":80}]}""", "{}"),
        ("probes.path", """{"probes":[{"port":80,"path":"/h"}]}""", "{}"),
        ("probes.command", """{"probes":[{"kind":"command","command":["a"]}]}""", "{}"),
        ("probes.retries", """{"probes":[{"port":80,"retries":9}]}""", "{}"),
        ("probes.interval", """{"probes":[{"port":80,"interval":"00:00:02"}]}""", "{}"),
        ("probes.timeout", """{"probes":[{"port":80,"timeout":"00:00:02"}]}""", "{}"),
        ("probes.startPeriod", """{"probes":[{"port":80,"startPeriod":"00:00:02"}]}""", "{}"),
        ("networks.aliases", """{"networks":[{"network":"shop_n","aliases":["other"]}]}""", OnNetwork),
        ("hostPorts.mode", """{"hostPorts":[{"target":80,"published":8080,"mode":"host"}]}""", Published),
        ("reservation.cpuNanos", """{"reservation":{"cpuNanos":1}}""", "{}"),
        ("reservation.pids", """{"reservation":{"pids":1}}""", "{}"),
        ("generation", """{"generation":3}""", "{}"),
        ("networks.priority", """{"networks":[{"network":"shop_n","aliases":[],"priority":4}]}""", OnNetwork),
        ("hostPorts.name", """{"hostPorts":[{"target":80,"published":8080,"mode":"host","name":"web"}]}""", Published),
        (
            "hostPorts.appProtocol",
            """{"hostPorts":[{"target":80,"published":8080,"mode":"host","appProtocol":"http"}]}""",
            Published
        ),
        ("dns.servers", """{"dns":{"servers":["9.9.9.9"]}}""", "{}"),
        // Mounted as files, see TaskSecretFiles.
        ("secrets.source", """{"secrets":[{"source":"other","target":"/t"}]}""", "{}"),
        ("secrets.target", """{"secrets":[{"source":"s","target":"/other"}]}""", "{}"),
        ("secrets.uid", """{"secrets":[{"source":"s","target":"/t","uid":"5"}]}""", "{}"),
        ("secrets.gid", """{"secrets":[{"source":"s","target":"/t","gid":"5"}]}""", "{}"),
        ("secrets.version", """{"secrets":[{"source":"s","target":"/t","version":2}]}""", "{}"),
        ("secrets.isVariable", """{"secrets":[{"source":"s","target":"T","isVariable":true}]}""", "{}"),
        ("secrets.mode", """{"secrets":[{"source":"s","target":"/t","mode":256}]}""", "{}"),
        ("secrets.templateLabels", """{"secrets":[{"source":"s","target":"/t","templateLabels":{"a":"b"}}]}""", "{}"),
        (
            "secrets.driver.name",
            """{"secrets":[{"source":"s","target":"/t","driver":{"name":"d","secretLabels":{},"serviceLabels":{}}}]}""",
            "{}"
        ),
        (
            "secrets.driver.secretLabels",
            """{"secrets":[{"source":"s","target":"/t","driver":{"name":"d","secretLabels":{"a":"b"},"serviceLabels":{}}}]}""",
            "{}"
        ),
        (
            "secrets.driver.serviceLabels",
            """{"secrets":[{"source":"s","target":"/t","driver":{"name":"d","secretLabels":{},"serviceLabels":{"a":"b"}}}]}""",
            "{}"
        ),
        (
            "configs.driver.name",
            """{"configs":[{"source":"s","target":"/t","driver":{"name":"d","secretLabels":{},"serviceLabels":{}}}]}""",
            "{}"
        ),
        (
            "configs.driver.secretLabels",
            """{"configs":[{"source":"s","target":"/t","driver":{"name":"d","secretLabels":{"a":"b"},"serviceLabels":{}}}]}""",
            "{}"
        ),
        (
            "configs.driver.serviceLabels",
            """{"configs":[{"source":"s","target":"/t","driver":{"name":"d","secretLabels":{},"serviceLabels":{"a":"b"}}}]}""",
            "{}"
        ),
        ("configs.source", """{"configs":[{"source":"other","target":"/t"}]}""", "{}"),
        ("configs.target", """{"configs":[{"source":"s","target":"/other"}]}""", "{}"),
        ("configs.uid", """{"configs":[{"source":"s","target":"/t","uid":"5"}]}""", "{}"),
        ("configs.gid", """{"configs":[{"source":"s","target":"/t","gid":"5"}]}""", "{}"),
        ("configs.version", """{"configs":[{"source":"s","target":"/t","version":2}]}""", "{}"),
        ("limits.diskBytes", """{"limits":{"diskBytes":5}}""", "{}"),
        ("reservation.diskBytes", """{"reservation":{"diskBytes":5}}""", "{}"),
        ("configs.isVariable", """{"configs":[{"source":"s","target":"T","isVariable":true}]}""", "{}"),
        ("configs.mode", """{"configs":[{"source":"s","target":"/t","mode":256}]}""", "{}"),
        ("configs.templateLabels", """{"configs":[{"source":"s","target":"/t","templateLabels":{"a":"b"}}]}""", "{}"),
        // Run in the container, see TaskHooks.
        ("preStart.image", """{"preStart":[{"process":{"command":["a"]},"image":"b"}]}""", "{}"),
        ("preStart.perReplica", """{"preStart":[{"process":{"command":["a"]},"perReplica":true}]}""", "{}"),
        ("preStart.process.command", """{"preStart":[{"process":{"command":["b"]}}]}""", "{}"),
        ("preStart.process.user", """{"preStart":[{"process":{"command":["a"],"user":"5"}}]}""", "{}"),
        ("preStart.process.workingDir", """{"preStart":[{"process":{"command":["a"],"workingDir":"/x"}}]}""", "{}"),
        ("preStart.process.privileged", """{"preStart":[{"process":{"command":["a"],"privileged":true}}]}""", "{}"),
        (
            "preStart.process.environment",
            """{"preStart":[{"process":{"command":["a"],"environment":{"A":"1"}}}]}""",
            "{}"
        ),
        ("postStart.command", """{"postStart":[{"command":["b"]}]}""", "{}"),
        ("postStart.user", """{"postStart":[{"command":["a"],"user":"5"}]}""", "{}"),
        ("postStart.workingDir", """{"postStart":[{"command":["a"],"workingDir":"/x"}]}""", "{}"),
        ("postStart.privileged", """{"postStart":[{"command":["a"],"privileged":true}]}""", "{}"),
        ("postStart.environment", """{"postStart":[{"command":["a"],"environment":{"A":"1"}}]}""", "{}"),
        ("preStop.command", """{"preStop":[{"command":["b"]}]}""", "{}"),
        ("preStop.user", """{"preStop":[{"command":["a"],"user":"5"}]}""", "{}"),
        ("preStop.workingDir", """{"preStop":[{"command":["a"],"workingDir":"/x"}]}""", "{}"),
        ("preStop.privileged", """{"preStop":[{"command":["a"],"privileged":true}]}""", "{}"),
        ("preStop.environment", """{"preStop":[{"command":["a"],"environment":{"A":"1"}}]}""", "{}"),
        (
            "mounts.projectPath",
            """{"mounts":[{"type":"tmpfs","target":"/t","projectPath":"x"}]}""",
            """{"HostConfig":{"Tmpfs":{"/t":""}}}"""
        ),
        (
            "mounts.tree",
            """{"mounts":[{"type":"tmpfs","target":"/t","tree":"x"}]}""",
            """{"HostConfig":{"Tmpfs":{"/t":""}}}"""
        ),
        .. from member in "number previousTree restoreId replacedConfig replacedData keepsOriginals".Split(' ')
        select (
            $"mounts.delivery.{member}",
            """{"mounts":[{"type":"tmpfs","target":"/t","delivery":{"number":1,"previousTree":"x","restoreId":"x","replacedConfig":["a"],"replacedData":["b"],"keepsOriginals":true}}]}""",
            """{"HostConfig":{"Tmpfs":{"/t":""}}}"""
        ),
        ("builtImage", """{"builtImage":"sha256:1"}""", "{}"),
    ];
}
