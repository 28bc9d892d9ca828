namespace Gantry.UnitTests.Compose;

/// <summary>One row for every key that a compose file may have.</summary>
internal static class ComposeKeyRows
{
    // Each row has the key path, the YAML to add to the service (or to the file, for other keys), and the expected
    // model content.
    public static readonly (string Key, string Written, string Held)[] All =
    [
        (".name", "FILE name: other", "\"name\":\"s\""),
        (".x-gantry", "FILE x-gantry: {node: a}", "\"node\":\"a\""),
        ("x-gantry.node", "FILE x-gantry: {node: b}", "node.name==b"),
        ("x-gantry.files", "volumes: ['./a:/a']\nFILE x-gantry: {files: {data: [a]}}", "\"fileAnswers\""),
        (
            "x-gantry.files.config",
            "volumes: ['./a:/a']\nFILE x-gantry: {files: {config: [a/]}}",
            "{\"kind\":\"config\",\"path\":\"./a\"}"
        ),
        (
            "x-gantry.files.data",
            "volumes: ['./a:/a']\nFILE x-gantry: {files: {data: [./a/b]}}",
            "{\"kind\":\"data\",\"path\":\"./a/b\"}"
        ),
        ("x-gantry.keep_encrypted", "FILE x-gantry: {keep_encrypted: [./vault]}", "\"encryptedPaths\":[\"./vault\"]"),
        (".services", "FILE services: {more: {image: m}}", "\"name\":\"more\""),
        (".networks", "FILE networks: {default: {internal: true}}", "\"internal\":true"),
        (".volumes", "volumes: ['v:/v']\nFILE volumes: {v: }", "\"volumes\":[{\"name\":\"s_v\""),
        ("services.*.cap_add", "cap_add: [NET_ADMIN]", "\"capAdd\":[\"NET_ADMIN\"]"),
        ("services.*.cap_drop", "cap_drop: [ALL]", "\"capDrop\":[\"ALL\"]"),
        ("services.*.command", "command: a 'b c'", "\"command\":[\"a\",\"b c\"]"),
        ("services.*.cpus", "cpus: 0.25", "\"limits\":{\"cpuNanos\":250000000}"),
        ("services.*.depends_on", "depends_on: [db]", "\"dependsOn\":[{\"service\":\"db\"}]"),
        ("services.*.deploy", "deploy: {replicas: 4}", "\"replicas\":4"),
        ("services.*.entrypoint", "entrypoint: []", "\"entrypoint\":[]"),
        ("services.*.env_file", "env_file: web.env", "\"environment\":{\"FROM_FILE\":\"1\"}"),
        ("services.*.environment", "environment: [A=b]", "\"environment\":{\"A\":\"b\"}"),
        (
            "services.*.extra_hosts",
            "extra_hosts: [a=10.0.0.1, 'b:[::1]', c=host-gateway]",
            "\"extraHosts\":[\"a:10.0.0.1\",\"b:::1\",\"c:host-gateway\"]"
        ),
        ("services.*.healthcheck", "healthcheck: {test: x}", "\"healthCheck\":{\"test\":[\"CMD-SHELL\",\"x\"]}"),
        ("services.*.hostname", "hostname: h", "\"hostname\":\"h\""),
        ("services.*.image", "FILE services: {more: {image: m:1}}", "\"image\":\"m:1\""),
        ("services.*.init", "init: false", "\"init\":false"),
        ("services.*.labels", "labels: [a=b, c]", "\"labels\":{\"a\":\"b\",\"c\":\"\"}"),
        ("services.*.logging", "logging: {driver: none}", "\"logging\":{\"driver\":\"none\",\"options\":{}}"),
        ("services.*.mem_limit", "mem_limit: 64m", "\"limits\":{\"memoryBytes\":67108864}"),
        ("services.*.mem_reservation", "mem_reservation: 64m", "\"reservation\":{\"memoryBytes\":67108864}"),
        (
            "services.*.networks",
            "networks: [n]\nFILE networks: {n: }",
            "\"networks\":[{\"network\":\"s_n\",\"aliases\":[]}]"
        ),
        ("services.*.pids_limit", "pids_limit: 9", "\"limits\":{\"pids\":9}"),
        ("services.*.platform", "platform: linux/arm64", "\"platform\":\"linux/arm64\""),
        (
            "services.*.ports",
            "ports: ['8080-8081:80-81/udp']",
            "\"ports\":[{\"target\":80,\"published\":8080,\"protocol\":\"udp\"},{\"target\":81,\"published\":8081,\"protocol\":\"udp\"}]"
        ),
        ("services.*.profiles", "profiles: [p]", "NOT \"name\":\"web\""),
        ("services.*.pull_policy", "pull_policy: always", "\"pullPolicy\":\"always\""),
        ("services.*.read_only", "read_only: true", "\"readOnly\":true"),
        ("services.*.restart", "restart: on-failure:3", "\"restart\":{\"condition\":\"onFailure\",\"maxAttempts\":3}"),
        ("services.*.scale", "scale: 5", "\"replicas\":5"),
        ("services.*.shm_size", "shm_size: 1k", "\"shmSizeBytes\":1024"),
        ("services.*.stdin_open", "stdin_open: true", "\"stdinOpen\":true"),
        ("services.*.stop_grace_period", "stop_grace_period: 1m30s", "\"stopGracePeriod\":\"00:01:30\""),
        ("services.*.stop_signal", "stop_signal: SIGUSR1", "\"stopSignal\":\"SIGUSR1\""),
        ("services.*.sysctls", "sysctls: {net.core.somaxconn: 1024}", "\"sysctls\":{\"net.core.somaxconn\":\"1024\"}"),
        (
            "services.*.tmpfs",
            "tmpfs: '/run:size=1m,mode=0755,uid=5'",
            "\"target\":\"/run\",\"sizeBytes\":1048576,\"mode\":493,\"tmpfsOptions\":\"uid=5\"}"
        ),
        ("services.*.tty", "tty: true", "\"tty\":true"),
        ("services.*.ulimits", "ulimits: {nproc: 7}", "\"ulimits\":[{\"name\":\"nproc\",\"soft\":7,\"hard\":7}]"),
        ("services.*.user", "user: '1000:1000'", "\"user\":\"1000:1000\""),
        (
            "services.*.volumes",
            "volumes: ['./a:/b:ro,rslave']",
            "{\"type\":\"bind\",\"source\":\"/project/a\",\"target\":\"/b\",\"readOnly\":true,\"createHostPath\":true,\"propagation\":\"rslave\"}"
        ),
        ("services.*.working_dir", "working_dir: /w", "\"workingDir\":\"/w\""),
        ("services.*.x-gantry", "x-gantry: {strategy: epvm}", "\"strategy\":\"epvm\""),
        ("services.*.networks.*.aliases", "networks: {default: {aliases: [a]}}", "\"aliases\":[\"a\"]"),
        (
            "services.*.networks.*.ipv4_address",
            "networks: {default: {ipv4_address: 10.1.2.3}}",
            "\"ipv4Address\":\"10.1.2.3\""
        ),
        (
            "services.*.depends_on.*.condition",
            "depends_on: {db: {condition: service_healthy}}",
            "\"condition\":\"healthy\""
        ),
        (
            "services.*.depends_on.*.required",
            "depends_on: {db: {condition: service_started, required: false}}",
            "\"required\":false"
        ),
        (
            "services.*.depends_on.*.restart",
            "depends_on: {db: {condition: service_started, restart: true}}",
            "\"restart\":true"
        ),
        ("services.*.deploy.labels", "deploy: {labels: {a: 1}}", "\"labels\":{\"a\":\"1\"}"),
        ("services.*.deploy.endpoint_mode", "deploy: {endpoint_mode: dnsrr}", "\"endpointMode\":\"dnsrr\""),
        ("services.*.deploy.mode", "deploy: {mode: global}", "\"mode\":\"global\""),
        ("services.*.deploy.placement", "deploy: {placement: {max_replicas_per_node: 2}}", "\"maxReplicasPerNode\":2"),
        ("services.*.deploy.replicas", "deploy: {replicas: '0'}", "\"replicas\":0"),
        ("services.*.deploy.resources", "deploy: {resources: {limits: {pids: 3}}}", "\"limits\":{\"pids\":3}"),
        ("services.*.deploy.restart_policy", "deploy: {restart_policy: {condition: none}}", "\"condition\":\"none\""),
        (
            "services.*.deploy.placement.constraints",
            "deploy: {placement: {constraints: [node.role == worker]}}",
            "\"constraints\":[\"node.role == worker\"]"
        ),
        (
            "services.*.deploy.placement.max_replicas_per_node",
            "deploy: {placement: {max_replicas_per_node: 2}}",
            "\"maxReplicasPerNode\":2"
        ),
        (
            "services.*.deploy.placement.preferences",
            "deploy: {placement: {preferences: [{spread: a}, {spread: b}]}}",
            "\"spreadOver\":[\"a\",\"b\"]"
        ),
        (
            "services.*.deploy.placement.preferences[].spread",
            "deploy: {placement: {preferences: [{spread: a}]}}",
            "\"spreadOver\":[\"a\"]"
        ),
        ("services.*.deploy.resources.limits", "deploy: {resources: {limits: {pids: 3}}}", "\"limits\":{\"pids\":3}"),
        (
            "services.*.deploy.resources.reservations",
            "deploy: {resources: {reservations: {cpus: '2'}}}",
            "\"reservation\":{\"cpuNanos\":2000000000}"
        ),
        (
            "services.*.deploy.resources.limits.cpus",
            "deploy: {resources: {limits: {cpus: '0.5'}}}",
            "\"limits\":{\"cpuNanos\":500000000}"
        ),
        (
            "services.*.deploy.resources.limits.memory",
            "deploy: {resources: {limits: {memory: 1g}}}",
            "\"limits\":{\"memoryBytes\":1073741824}"
        ),
        (
            "services.*.deploy.resources.limits.pids",
            "deploy: {resources: {limits: {pids: 3}}}",
            "\"limits\":{\"pids\":3}"
        ),
        (
            "services.*.deploy.resources.reservations.cpus",
            "deploy: {resources: {reservations: {cpus: 1.5}}}",
            "\"reservation\":{\"cpuNanos\":1500000000}"
        ),
        (
            "services.*.deploy.resources.reservations.memory",
            "deploy: {resources: {reservations: {memory: 8MiB}}}",
            "\"reservation\":{\"memoryBytes\":8388608}"
        ),
        (
            "services.*.deploy.restart_policy.condition",
            "deploy: {restart_policy: {condition: on-failure}}",
            "\"condition\":\"onFailure\""
        ),
        ("services.*.deploy.restart_policy.delay", "deploy: {restart_policy: {delay: 7s}}", "\"delay\":\"00:00:07\""),
        (
            "services.*.deploy.restart_policy.max_attempts",
            "deploy: {restart_policy: {max_attempts: 4}}",
            "\"maxAttempts\":4"
        ),
        (
            "services.*.deploy.restart_policy.window",
            "deploy: {restart_policy: {window: 2m}}",
            "\"window\":\"00:02:00\""
        ),
        ("services.*.env_file[].format", "env_file: [{path: raw.env, format: raw}]", "\"RAW\":\"\\u0022$X\\u0022\""),
        ("services.*.env_file[].path", "env_file: [{path: ./web.env}]", "\"FROM_FILE\":\"1\""),
        (
            "services.*.env_file[].required",
            "env_file: [{path: none.env, required: false}, web.env]",
            "\"FROM_FILE\":\"1\""
        ),
        ("services.*.extends.file", "extends: {file: base/base.yaml, service: b}", "\"user\":\"from-base\""),
        ("services.*.extends.service", "extends: {service: b, file: ./base/base.yaml}", "\"user\":\"from-base\""),
        (
            "services.*.x-gantry.autoscale",
            "x-gantry: {autoscale: {max: 3, cpu: 0.5}}",
            "\"autoscale\":{\"min\":1,\"max\":3"
        ),
        ("services.*.x-gantry.autoscale.cpu", "x-gantry: {autoscale: {max: 3, cpu: 0.5}}", "\"cpuNanos\":500000000"),
        ("services.*.x-gantry.autoscale.max", "x-gantry: {autoscale: {max: 7, cpu: 1}}", "\"max\":7"),
        (
            "services.*.x-gantry.autoscale.memory",
            "x-gantry: {autoscale: {max: 3, memory: 64m}}",
            "\"memoryBytes\":67108864"
        ),
        ("services.*.x-gantry.autoscale.min", "x-gantry: {autoscale: {min: 2, max: 3, cpu: 1}}", "\"replicas\":2"),
        (
            "services.*.x-gantry.autoscale.requests",
            "x-gantry: {autoscale: {max: 3, requests: 50}, ingress: [{host: a.test, port: 80}]}",
            "\"requestsPerSecond\":50"
        ),
        (
            "services.*.x-gantry.autoscale.scale_down_delay",
            "x-gantry: {autoscale: {max: 3, cpu: 1, scale_down_delay: 1m}}",
            "\"scaleDownDelay\":\"00:01:00\""
        ),
        (
            "services.*.x-gantry.autoscale.warm_up",
            "x-gantry: {autoscale: {max: 3, cpu: 1, warm_up: 1m}}",
            "\"warmUp\":\"00:01:00\""
        ),
        ("services.*.x-gantry.backup", "x-gantry: {backup: {}}", "\"backup\":{\"keepDaily\":7,\"keepWeekly\":4}"),
        (
            "services.*.x-gantry.backup.command",
            "x-gantry: {backup: {command: pg_dump shop}}",
            "\"command\":[\"pg_dump\",\"shop\"]"
        ),
        (
            "services.*.x-gantry.backup.dump",
            "x-gantry: {backup: {dump: pg_dump shop}}",
            "\"dump\":[\"pg_dump\",\"shop\"]"
        ),
        ("services.*.x-gantry.backup.keep_daily", "x-gantry: {backup: {keep_daily: 3}}", "\"keepDaily\":3"),
        ("services.*.x-gantry.backup.keep_hourly", "x-gantry: {backup: {keep_hourly: 3}}", "\"keepHourly\":3"),
        ("services.*.x-gantry.backup.keep_monthly", "x-gantry: {backup: {keep_monthly: 3}}", "\"keepMonthly\":3"),
        ("services.*.x-gantry.backup.keep_weekly", "x-gantry: {backup: {keep_weekly: 3}}", "\"keepWeekly\":3"),
        (
            "services.*.x-gantry.backup.verify",
            "x-gantry: {backup: {verify: {}}}",
            "\"verify\":{\"schedule\":\"@weekly\"}"
        ),
        (
            "services.*.x-gantry.backup.verify.command",
            "x-gantry: {backup: {verify: {command: check}}}",
            "\"command\":[\"check\"]"
        ),
        (
            "services.*.x-gantry.backup.verify.schedule",
            "x-gantry: {backup: {verify: {schedule: '@daily'}}}",
            "\"verify\":{\"schedule\":\"@daily\"}"
        ),
        (
            "services.*.x-gantry.backup.verify.timeout",
            "x-gantry: {backup: {verify: {timeout: 5m}}}",
            "\"timeout\":\"00:05:00\""
        ),
        (
            "services.*.x-gantry.backup.verify.wait_healthy",
            "x-gantry: {backup: {verify: {wait_healthy: false}}}",
            "\"skipsHealthCheck\":true"
        ),
        (
            "services.*.x-gantry.image_update",
            "x-gantry: {image_update: {}}",
            "\"imageUpdate\":{\"schedule\":\"@daily\"}"
        ),
        ("services.*.x-gantry.image_update.action", "x-gantry: {image_update: {action: deploy}}", "\"deploys\":true"),
        (
            "services.*.x-gantry.image_update.schedule",
            "x-gantry: {image_update: {schedule: '0 4 * * *'}}",
            "\"schedule\":\"0 4 * * *\""
        ),
        ("services.*.x-gantry.standby", "x-gantry: {standby: {}}", "\"standby\":{\"interval\":\"00:01:00\"}"),
        ("services.*.x-gantry.standby.interval", "x-gantry: {standby: {interval: 5m}}", "\"interval\":\"00:05:00\""),
        ("services.*.x-gantry.standby.max_pause", "x-gantry: {standby: {max_pause: 5s}}", "\"maxPause\":\"00:00:05\""),
        ("services.*.x-gantry.backup.keep", "x-gantry: {backup: {keep: 3}}", "\"keep\":3"),
        (
            "services.*.x-gantry.backup.max_pause",
            "x-gantry: {backup: {pause: true, max_pause: 30s}}",
            "\"maxPause\":\"00:00:30\""
        ),
        ("services.*.x-gantry.backup.pause", "x-gantry: {backup: {pause: true}}", "\"pause\":true"),
        (
            "services.*.x-gantry.backup.schedule",
            "x-gantry: {backup: {schedule: '0 3 * * *'}}",
            "\"backup\":{\"schedule\":\"0 3 * * *\",\"keepDaily\":7,\"keepWeekly\":4}"
        ),
        ("services.*.x-gantry.backup.timeout", "x-gantry: {backup: {timeout: 5m}}", "\"timeout\":\"00:05:00\""),
        (
            "services.*.x-gantry.backup.timezone",
            "x-gantry: {backup: {timezone: Europe/Berlin}}",
            "\"timeZone\":\"Europe/Berlin\""
        ),
        (
            "services.*.x-gantry.backup.volumes",
            "<<: {volumes: ['v:/v'], x-gantry: {backup: {volumes: [v]}}}\nFILE volumes: {v: {name: mine}}",
            "\"volumes\":[\"mine\"]"
        ),
        (
            "services.*.x-gantry.cron",
            "x-gantry: {cron: {schedule: '0 3 * * *'}}",
            "\"mode\":\"replicatedJob\",\"restart\":{\"condition\":\"onFailure\"},\"cron\":{\"schedule\":\"0 3 * * *\"}"
        ),
        (
            "services.*.x-gantry.cron.history",
            "x-gantry: {cron: {schedule: '@daily', history: 9}}",
            "\"cron\":{\"schedule\":\"@daily\",\"history\":9}"
        ),
        (
            "services.*.x-gantry.cron.jitter",
            "x-gantry: {cron: {schedule: '@daily', jitter: 5m}}",
            "\"cron\":{\"schedule\":\"@daily\",\"jitter\":\"00:05:00\"}"
        ),
        (
            "services.*.x-gantry.cron.missed",
            "x-gantry: {cron: {schedule: '@daily', missed: skip}}",
            "\"cron\":{\"schedule\":\"@daily\",\"missed\":\"skip\"}"
        ),
        (
            "services.*.x-gantry.cron.overlap",
            "x-gantry: {cron: {schedule: '@daily', overlap: forbid}}",
            "\"cron\":{\"schedule\":\"@daily\",\"overlap\":\"forbid\"}"
        ),
        (
            "services.*.x-gantry.cron.schedule",
            "x-gantry: {cron: {schedule: '*/5 * * * 1-5'}}",
            "\"cron\":{\"schedule\":\"*/5 * * * 1-5\"}"
        ),
        (
            "services.*.x-gantry.cron.timezone",
            "x-gantry: {cron: {schedule: '@daily', timezone: Europe/Berlin}}",
            "\"cron\":{\"schedule\":\"@daily\",\"timeZone\":\"Europe/Berlin\"}"
        ),
        (
            "services.*.x-gantry.ingress",
            "x-gantry: {ingress: a.test}\nexpose: ['81']",
            "\"ingress\":[{\"port\":81,\"hosts\":[\"a.test\"]}]"
        ),
        (
            "services.*.x-gantry.ingress[].host",
            "x-gantry: {ingress: {host: a.test, port: 81}}",
            "\"ingress\":[{\"port\":81,\"hosts\":[\"a.test\"]}]"
        ),
        (
            "services.*.x-gantry.ingress[].hosts",
            "x-gantry: {ingress: {hosts: [a.test, '*.b.test'], port: 81}}",
            "\"hosts\":[\"a.test\",\"*.b.test\"]"
        ),
        ("services.*.x-gantry.ingress[].path", "x-gantry: {ingress: {path: /api, port: 81}}", "\"paths\":[\"/api\"]"),
        (
            "services.*.x-gantry.ingress[].paths",
            "x-gantry: {ingress: {paths: [/api, /v2], port: 81}}",
            "\"paths\":[\"/api\",\"/v2\"]"
        ),
        ("services.*.x-gantry.ingress[].port", "x-gantry: {ingress: {port: 82}}", "\"ingress\":[{\"port\":82}]"),
        (
            "services.*.x-gantry.ingress[].basic_auth_users",
            "x-gantry: {ingress: {basic_auth_users: ['ana:{SHA}HASH'], port: 81}}",
            "\"basicAuthUsers\":[\"ana:{SHA}HASH\"]"
        ),
        (
            "services.*.x-gantry.ingress[].compress",
            "x-gantry: {ingress: {compress: true, port: 81}}",
            "\"compresses\":true"
        ),
        (
            "services.*.x-gantry.ingress[].cors_origins",
            "x-gantry: {ingress: {cors_origins: ['https://a.test'], port: 81}}",
            "\"corsOrigins\":[\"https://a.test\"]"
        ),
        (
            "services.*.x-gantry.ingress[].forward_auth",
            "x-gantry: {ingress: {forward_auth: {address: 'http://auth/check'}, port: 81}}",
            "\"forwardAuth\":"
        ),
        (
            "services.*.x-gantry.ingress[].forward_auth.address",
            "x-gantry: {ingress: {forward_auth: {address: 'http://auth/check'}, port: 81}}",
            "\"address\":\"http://auth/check\""
        ),
        (
            "services.*.x-gantry.ingress[].forward_auth.copy_headers",
            "x-gantry: {ingress: {forward_auth: {address: 'http://auth/check', copy_headers: [Remote-User]}, port: 81}}",
            "\"copyHeaders\":[\"Remote-User\"]"
        ),
        (
            "services.*.x-gantry.ingress[].allow",
            "x-gantry: {ingress: {allow: 10.0.0.0/8, port: 81}}",
            "\"allow\":[\"10.0.0.0/8\"]"
        ),
        (
            "services.*.x-gantry.ingress[].basic_auth",
            "x-gantry: {ingress: {basic_auth: users, port: 81}}",
            "\"basicAuth\":\"users\""
        ),
        (
            "services.*.x-gantry.ingress[].deny",
            "x-gantry: {ingress: {deny: [192.0.2.1], port: 81}}",
            "\"deny\":[\"192.0.2.1/32\"]"
        ),
        (
            "services.*.x-gantry.ingress[].headers",
            "x-gantry: {ingress: {headers: {request: {X-A: b}}, port: 81}}",
            "\"requestHeaders\":{\"X-A\":\"b\"}"
        ),
        (
            "services.*.x-gantry.ingress[].headers.request",
            "x-gantry: {ingress: {headers: {request: {X-A: c}}, port: 81}}",
            "\"requestHeaders\":{\"X-A\":\"c\"}"
        ),
        (
            "services.*.x-gantry.ingress[].headers.response",
            "x-gantry: {ingress: {headers: {response: {Server: \"\"}}, port: 81}}",
            "\"responseHeaders\":{\"Server\":\"\"}"
        ),
        (
            "services.*.x-gantry.ingress[].maintenance",
            "x-gantry: {ingress: {maintenance: back soon, port: 81}}",
            "\"maintenance\":\"back soon\""
        ),
        (
            "services.*.x-gantry.ingress[].max_body_size",
            "x-gantry: {ingress: {max_body_size: 1m, port: 81}}",
            "\"maxBodyBytes\":1048576"
        ),
        (
            "services.*.x-gantry.ingress[].plain_http",
            "x-gantry: {ingress: {host: a.test, tls: internal, plain_http: serve, port: 81}}",
            "\"allowsHttp\":true"
        ),
        (
            "services.*.x-gantry.ingress[].policy",
            "x-gantry: {ingress: {policy: least_requests, port: 81}}",
            "\"policy\":\"leastRequests\""
        ),
        ("services.*.x-gantry.ingress[].protocol", "x-gantry: {ingress: {protocol: h2c, port: 81}}", "\"isH2c\":true"),
        (
            "services.*.x-gantry.ingress[].rate_burst",
            "x-gantry: {ingress: {rate_limit: 1/s, rate_burst: 5, port: 81}}",
            "\"rateBurst\":5"
        ),
        (
            "services.*.x-gantry.ingress[].rate_limit",
            "x-gantry: {ingress: {rate_limit: 10/m, port: 81}}",
            "\"rateLimit\":{\"requests\":10,\"per\":\"00:01:00\"}"
        ),
        (
            "services.*.x-gantry.ingress[].redirect",
            "x-gantry: {ingress: {redirect: \"https://b.test\", port: 81}}",
            "\"redirectTo\":\"https://b.test\""
        ),
        (
            "services.*.x-gantry.ingress[].redirect_permanent",
            "x-gantry: {ingress: {redirect: \"https://b.test\", redirect_permanent: true, port: 81}}",
            "\"isPermanent\":true"
        ),
        (
            "services.*.x-gantry.ingress[].redirect_regex",
            "x-gantry: {ingress: {redirect_regex: {pattern: /old, with: /new}, port: 81}}",
            "\"redirectRegex\":{"
        ),
        (
            "services.*.x-gantry.ingress[].redirect_regex.pattern",
            "x-gantry: {ingress: {redirect_regex: {pattern: /old, with: /new}, port: 81}}",
            "\"pattern\":\"/old\""
        ),
        (
            "services.*.x-gantry.ingress[].redirect_regex.with",
            "x-gantry: {ingress: {redirect_regex: {pattern: /old, with: /new}, port: 81}}",
            "\"with\":\"/new\""
        ),
        (
            "services.*.x-gantry.ingress[].replace",
            "x-gantry: {ingress: {replace: {pattern: ^/a, with: /b}, port: 81}}",
            "\"replace\":{\"pattern\":\"^/a\",\"with\":\"/b\"}"
        ),
        (
            "services.*.x-gantry.ingress[].replace.pattern",
            "x-gantry: {ingress: {replace: {pattern: ^/c, with: /b}, port: 81}}",
            "\"pattern\":\"^/c\""
        ),
        (
            "services.*.x-gantry.ingress[].replace.with",
            "x-gantry: {ingress: {replace: {pattern: ^/c, with: /d}, port: 81}}",
            "\"with\":\"/d\""
        ),
        ("services.*.x-gantry.ingress[].sticky", "x-gantry: {ingress: {sticky: true, port: 81}}", "\"isSticky\":true"),
        (
            "services.*.x-gantry.ingress[].strip_prefix",
            "x-gantry: {ingress: {path: /a, strip_prefix: true, port: 81}}",
            "\"stripsPrefix\":true"
        ),
        (
            "services.*.x-gantry.ingress[].health",
            "x-gantry: {ingress: {health: {}, port: 81}}",
            "\"health\":{\"path\":\"/\""
        ),
        (
            "services.*.x-gantry.ingress[].health.interval",
            "x-gantry: {ingress: {health: {interval: 3s}, port: 81}}",
            "\"interval\":\"00:00:03\""
        ),
        (
            "services.*.x-gantry.ingress[].health.path",
            "x-gantry: {ingress: {health: {path: /healthz}, port: 81}}",
            "\"path\":\"/healthz\""
        ),
        (
            "services.*.x-gantry.ingress[].timeouts",
            "x-gantry: {ingress: {timeouts: {idle: 1m}, port: 81}}",
            "\"idleTimeout\":\"00:01:00\""
        ),
        (
            "services.*.x-gantry.ingress[].backend_tls",
            "x-gantry: {ingress: {protocol: https, backend_tls: {verify: true}, port: 81}}",
            "\"backendTls\":{}"
        ),
        (
            "services.*.x-gantry.ingress[].backend_tls.ca",
            "x-gantry: {ingress: {protocol: https, backend_tls: {ca: ca.pem}, port: 81}}",
            "\"ca\":\"-----BEGIN"
        ),
        (
            "services.*.x-gantry.ingress[].backend_tls.server_name",
            "x-gantry: {ingress: {protocol: https, backend_tls: {verify: true, server_name: localhost}, port: 81}}",
            "\"serverName\":\"localhost\""
        ),
        (
            "services.*.x-gantry.ingress[].backend_tls.verify",
            "x-gantry: {ingress: {protocol: https, backend_tls: {verify: false}, port: 81}}",
            "\"skipsVerification\":true"
        ),
        (
            "services.*.x-gantry.ingress[].forward_auth.copy_cookies",
            "x-gantry: {ingress: {forward_auth: {address: 'http://sso:80/', copy_cookies: [session]}, port: 81}}",
            "\"copyCookies\":[\"session\"]"
        ),
        (
            "services.*.x-gantry.ingress[].retry",
            "x-gantry: {ingress: {retry: false, port: 81}}",
            "\"neverRepeats\":true"
        ),
        (
            "services.*.x-gantry.ingress[].timeouts.connect",
            "x-gantry: {ingress: {timeouts: {connect: 30s}, port: 81}}",
            "\"connectTimeout\":\"00:00:30\""
        ),
        (
            "services.*.x-gantry.ingress[].timeouts.idle",
            "x-gantry: {ingress: {timeouts: {idle: 2m}, port: 81}}",
            "\"idleTimeout\":\"00:02:00\""
        ),
        (
            "services.*.x-gantry.ingress[].timeouts.response",
            "x-gantry: {ingress: {timeouts: {response: 3s}, port: 81}}",
            "\"responseTimeout\":\"00:00:03\""
        ),
        (
            "services.*.x-gantry.ingress[].tls",
            "x-gantry: {ingress: {host: a.test, tls: internal, port: 81}}",
            "\"tls\":\"internal\""
        ),
        ("services.*.x-gantry.job", "x-gantry: {job: {parallelism: 2}}", "\"job\":{\"parallelism\":2}"),
        (
            "services.*.x-gantry.job.backoff",
            "x-gantry: {job: {backoff: 5s}}",
            "\"restart\":{\"condition\":\"onFailure\",\"delay\":\"00:00:05\"}"
        ),
        ("services.*.x-gantry.job.completions", "x-gantry: {job: {completions: 7}}", "\"replicas\":7"),
        ("services.*.x-gantry.job.deadline", "x-gantry: {job: {deadline: 1h}}", "\"job\":{\"deadline\":\"01:00:00\"}"),
        ("services.*.x-gantry.job.parallelism", "x-gantry: {job: {parallelism: 3}}", "\"job\":{\"parallelism\":3}"),
        (
            "services.*.x-gantry.job.retries",
            "x-gantry: {job: {retries: 2}}",
            "\"restart\":{\"condition\":\"onFailure\",\"maxAttempts\":2}"
        ),
        (
            "services.*.x-gantry.node_loss",
            "x-gantry: {node_loss: {replace_after: 30s}}",
            "\"nodeLoss\":{\"replaceAfter\":\"00:00:30\"}"
        ),
        (
            "services.*.x-gantry.node_loss.replace_after",
            "x-gantry: {node_loss: {replace_after: never}}",
            "\"nodeLoss\":{\"keeps\":true}"
        ),
        (
            "services.*.x-gantry.node_loss.stop_after",
            "x-gantry: {node_loss: {stop_after: 1m}}",
            "\"nodeLoss\":{\"stopAfter\":\"00:01:00\"}"
        ),
        (
            "services.*.x-gantry.release",
            "x-gantry: {release: {strategy: blue-green}}",
            "\"release\":{\"strategy\":\"blueGreen\"}"
        ),
        (
            "services.*.x-gantry.release.drain",
            "x-gantry: {release: {drain: 0s}}",
            "\"release\":{\"drain\":\"00:00:00\"}"
        ),
        (
            "services.*.x-gantry.release.keep_old",
            "x-gantry: {release: {strategy: blue-green, keep_old: 1m}}",
            "\"keepOld\":\"00:01:00\""
        ),
        (
            "services.*.x-gantry.release.pre_deploy",
            "x-gantry: {release: {pre_deploy: ./migrate up}}",
            "\"command\":[\"./migrate\",\"up\"]"
        ),
        (
            "services.*.x-gantry.release.quorum_group",
            "x-gantry: {release: {quorum_group: kv}}",
            "\"quorumGroup\":\"kv\""
        ),
        (
            "services.*.x-gantry.release.max_error_rate",
            "x-gantry: {release: {max_error_rate: 5%}}",
            "\"maxErrorRate\":0.05"
        ),
        (
            "services.*.x-gantry.release.watch",
            "x-gantry: {release: {max_error_rate: 0.1, watch: 2m}}",
            "\"watch\":\"00:02:00\""
        ),
        (
            "services.*.x-gantry.release.progress_deadline",
            "x-gantry: {release: {progress_deadline: 2m}}",
            "\"release\":{\"progressDeadline\":\"00:02:00\"}"
        ),
        (
            "services.*.x-gantry.release.rollback",
            "x-gantry: {release: {rollback: service}}",
            "\"release\":{\"rollback\":\"service\"}"
        ),
        (
            "services.*.x-gantry.release.steps",
            "x-gantry: {release: {strategy: canary, steps: [{percent: 5}]}}",
            "\"steps\":[{\"percent\":5}]"
        ),
        (
            "services.*.x-gantry.release.strategy",
            "x-gantry: {release: {strategy: canary, steps: [{percent: 5}]}}",
            "\"strategy\":\"canary\""
        ),
        (
            "services.*.x-gantry.release.steps[].pause",
            "x-gantry: {release: {strategy: canary, steps: [{percent: 5, pause: 1m}]}}",
            "\"pause\":\"00:01:00\""
        ),
        (
            "services.*.x-gantry.release.steps[].percent",
            "x-gantry: {release: {strategy: canary, steps: [{percent: 5}, {percent: 50}]}}",
            "\"steps\":[{\"percent\":5},{\"percent\":50}]"
        ),
        (
            "services.*.x-gantry.probe",
            "x-gantry: {probe: {tcp: {port: 1}}}",
            "\"probes\":[{\"kind\":\"tcp\",\"port\":1}]"
        ),
        (
            "services.*.x-gantry.probes",
            "x-gantry: {probes: [{tcp: {port: 1}}, {tcp: {port: 2}}]}",
            "\"probes\":[{\"kind\":\"tcp\",\"port\":1},{\"kind\":\"tcp\",\"port\":2}]"
        ),
        ("services.*.x-gantry.affinity", "x-gantry: {affinity: [db]}", "\"affinities\":[{\"service\":\"db\"}]"),
        (
            "services.*.x-gantry.affinity[].service",
            "x-gantry: {affinity: [{service: db}]}",
            "\"affinities\":[{\"service\":\"db\"}]"
        ),
        (
            "services.*.x-gantry.affinity[].weight",
            "x-gantry: {affinity: [{service: db, weight: 20}]}",
            "\"affinities\":[{\"service\":\"db\",\"weight\":20}]"
        ),
        (
            "services.*.x-gantry.anti_affinity",
            "x-gantry: {anti_affinity: [db]}",
            "\"antiAffinities\":[{\"service\":\"db\"}]"
        ),
        (
            "services.*.x-gantry.anti_affinity[].service",
            "x-gantry: {anti_affinity: [{service: db}]}",
            "\"antiAffinities\":[{\"service\":\"db\"}]"
        ),
        (
            "services.*.x-gantry.anti_affinity[].weight",
            "x-gantry: {anti_affinity: [{service: db, weight: 20}]}",
            "\"antiAffinities\":[{\"service\":\"db\",\"weight\":20}]"
        ),
        (
            "services.*.x-gantry.prefer",
            "x-gantry: {prefer: [{constraint: node.labels.a == b}]}",
            "\"preferences\":[{\"constraint\":\"node.labels.a == b\",\"weight\":100}]"
        ),
        (
            "services.*.x-gantry.prefer[].constraint",
            "x-gantry: {prefer: [{constraint: node.labels.a == $$b}]}",
            "\"preferences\":[{\"constraint\":\"node.labels.a == $b\",\"weight\":100}]"
        ),
        (
            "services.*.x-gantry.prefer[].weight",
            "x-gantry: {prefer: [{constraint: node.labels.a == b, weight: -7}]}",
            "\"preferences\":[{\"constraint\":\"node.labels.a == b\",\"weight\":-7}]"
        ),
        ("services.*.x-gantry.disk", "x-gantry: {disk: 1k}", "\"diskBytes\":1024"),
        (
            "services.*.x-gantry.local_folders",
            "<<: {volumes: ['/a:/b'], x-gantry: {local_folders: [/a]}}",
            "\"localFolders\":[\"/a\"]"
        ),
        (
            "services.*.x-gantry.shared_folders",
            "<<: {volumes: ['/a:/b'], x-gantry: {shared_folders: [/a]}}",
            "\"sharedFolders\":[\"/a\"]"
        ),
        ("services.*.x-gantry.strategy", "x-gantry: {strategy: binpack}", "\"strategy\":\"binpack\""),
        (
            "services.*.x-gantry.probe.command",
            "x-gantry: {probe: {command: [a, b]}}",
            "{\"kind\":\"command\",\"command\":[\"a\",\"b\"]}"
        ),
        (
            "services.*.x-gantry.probe.http",
            "x-gantry: {probe: {http: {port: 80, path: /h}}}",
            "\"probes\":[{\"kind\":\"http\",\"port\":80,\"path\":\"/h\"}]"
        ),
        (
            "services.*.x-gantry.probe.interval",
            "x-gantry: {probe: {tcp: {port: 1}, interval: 2s}}",
            "\"interval\":\"00:00:02\""
        ),
        ("services.*.x-gantry.probe.retries", "x-gantry: {probe: {tcp: {port: 1}, retries: 9}}", "\"retries\":9"),
        (
            "services.*.x-gantry.probe.start_period",
            "x-gantry: {probe: {tcp: {port: 1}, start_period: 2s}}",
            "\"startPeriod\":\"00:00:02\""
        ),
        ("services.*.x-gantry.probe.tcp", "x-gantry: {probe: {tcp: {port: 1}}}", "\"kind\":\"tcp\""),
        (
            "services.*.x-gantry.probe.timeout",
            "x-gantry: {probe: {tcp: {port: 1}, timeout: 2s}}",
            "\"timeout\":\"00:00:02\""
        ),
        ("services.*.x-gantry.probe.http.path", "x-gantry: {probe: {http: {port: 80, path: /h}}}", "\"path\":\"/h\""),
        ("services.*.x-gantry.probe.http.port", "x-gantry: {probe: {http: {port: 81}}}", "\"port\":81"),
        ("services.*.x-gantry.probe.tcp.port", "x-gantry: {probe: {tcp: {port: 82}}}", "\"port\":82"),
        (
            "services.*.healthcheck.disable",
            "healthcheck: {test: x, disable: true}",
            "\"healthCheck\":{\"test\":[\"NONE\"]}"
        ),
        (
            "services.*.healthcheck.interval",
            "healthcheck: {interval: 2s}",
            "\"healthCheck\":{\"test\":[],\"interval\":\"00:00:02\"}"
        ),
        ("services.*.healthcheck.retries", "healthcheck: {retries: 9}", "\"retries\":9"),
        (
            "services.*.healthcheck.start_interval",
            "healthcheck: {start_interval: 100ms}",
            "\"startInterval\":\"00:00:00.1000000\""
        ),
        ("services.*.healthcheck.start_period", "healthcheck: {start_period: 2s}", "\"startPeriod\":\"00:00:02\""),
        ("services.*.healthcheck.test", "healthcheck: {test: [CMD, a]}", "\"test\":[\"CMD\",\"a\"]"),
        ("services.*.healthcheck.timeout", "healthcheck: {timeout: 2s}", "\"timeout\":\"00:00:02\""),
        ("services.*.logging.driver", "logging: {driver: syslog}", "\"driver\":\"syslog\""),
        ("services.*.logging.options", "logging: {options: {max-size: 1m}}", "\"options\":{\"max-size\":\"1m\"}"),
        (
            "services.*.volumes[].bind",
            "volumes: [{type: bind, source: /a, target: /b, bind: {create_host_path: false}}]",
            "\"source\":\"/a\",\"target\":\"/b\"}"
        ),
        (
            "services.*.volumes[].read_only",
            "volumes: [{type: volume, target: /b, read_only: true}]",
            "\"readOnly\":true"
        ),
        ("services.*.volumes[].source", "volumes: [{type: bind, source: ../a, target: /b}]", "\"source\":\"/a\""),
        ("services.*.volumes[].target", "volumes: [{type: volume, target: /b/../c}]", "\"target\":\"/c\""),
        (
            "services.*.volumes[].tmpfs",
            "volumes: [{type: tmpfs, target: /b, tmpfs: {size: 1m}}]",
            "\"sizeBytes\":1048576"
        ),
        ("services.*.volumes[].type", "volumes: [{type: tmpfs, target: /b}]", "\"type\":\"tmpfs\""),
        (
            "services.*.volumes[].volume",
            "volumes: [{type: volume, target: /b, volume: {nocopy: true}}]",
            "\"noCopy\":true"
        ),
        (
            "services.*.volumes[].bind.create_host_path",
            "volumes: [{type: bind, source: /a, target: /b, bind: {create_host_path: false}}]",
            "{\"type\":\"bind\",\"source\":\"/a\",\"target\":\"/b\"}"
        ),
        (
            "services.*.volumes[].bind.propagation",
            "volumes: [{type: bind, source: /a, target: /b, bind: {propagation: shared}}]",
            "\"propagation\":\"shared\""
        ),
        (
            "services.*.volumes[].bind.selinux",
            "volumes: [{type: bind, source: /a, target: /b, bind: {selinux: Z}}]",
            "\"seLinux\":\"Z\""
        ),
        (
            "services.*.volumes[].volume.nocopy",
            "volumes: [{type: volume, target: /b, volume: {nocopy: true}}]",
            "\"noCopy\":true"
        ),
        (
            "services.*.volumes[].tmpfs.mode",
            "volumes: [{type: tmpfs, target: /b, tmpfs: {mode: 01777}}]",
            "\"mode\":1023"
        ),
        (
            "services.*.volumes[].tmpfs.size",
            "volumes: [{type: tmpfs, target: /b, tmpfs: {size: 4096}}]",
            "\"sizeBytes\":4096"
        ),
        ("services.*.ports[].host_ip", "ports: [{target: 80, published: 81, host_ip: '::1'}]", "\"hostIp\":\"::1\""),
        (
            "services.*.ports[].mode",
            "ports: [{target: 80, published: '81', mode: host}]",
            "\"hostPorts\":[{\"target\":80,\"published\":81,\"mode\":\"host\"}]"
        ),
        (
            "services.*.ports[].protocol",
            "ports: [{target: 80, protocol: UDP}]",
            "\"ports\":[{\"target\":80,\"protocol\":\"udp\"}]"
        ),
        ("services.*.ports[].published", "ports: [{target: 80, published: 8080}]", "\"published\":8080"),
        ("services.*.ports[].target", "ports: [{target: 8600}]", "\"target\":8600"),
        ("services.*.ulimits.*.hard", "ulimits: {nofile: {soft: 1, hard: -1}}", "\"hard\":-1"),
        (
            "services.*.ulimits.*.soft",
            "ulimits: {nofile: {soft: 1, hard: 2}}",
            "{\"name\":\"nofile\",\"soft\":1,\"hard\":2}"
        ),
        ("networks.*.attachable", "FILE networks: {default: {attachable: true}}", "\"attachable\":true"),
        ("networks.*.driver", "FILE networks: {default: {driver: macvlan}}", "\"driver\":\"macvlan\""),
        ("networks.*.driver_opts", "FILE networks: {default: {driver_opts: {a: 1}}}", "\"options\":{\"a\":\"1\"}"),
        ("networks.*.enable_ipv6", "FILE networks: {default: {enable_ipv6: true}}", "\"enableIpv6\":true"),
        (
            "networks.*.external",
            "FILE networks: {default: {external: true}}",
            "{\"name\":\"default\",\"external\":true"
        ),
        ("networks.*.internal", "FILE networks: {default: {internal: true}}", "\"internal\":true"),
        (
            "networks.*.ipam",
            "FILE networks: {default: {ipam: {config: [{subnet: 10.9.0.0/24}]}}}",
            "\"subnet\":\"10.9.0.0/24\""
        ),
        ("networks.*.labels", "FILE networks: {default: {labels: [a=b]}}", "\"labels\":{\"a\":\"b\"}"),
        ("networks.*.name", "FILE networks: {default: {name: mine}}", "\"network\":\"mine\""),
        (
            "networks.*.ipam.config",
            "FILE networks: {default: {ipam: {config: [{subnet: 10.9.0.0/24}]}}}",
            "\"subnet\":\"10.9.0.0/24\""
        ),
        (
            "networks.*.ipam.config[].aux_addresses",
            "FILE networks: {default: {ipam: {config: [{subnet: 10.9.0.0/24, aux_addresses: {host1: 10.9.0.5}}]}}}",
            "\"addresses\":{\"reserved\":{\"host1\":\"10.9.0.5\"}}"
        ),
        (
            "networks.*.ipam.config[].gateway",
            "FILE networks: {default: {ipam: {config: [{gateway: 10.9.0.254, subnet: 10.9.0.0/24}]}}}",
            "\"addresses\":{\"gateway\":\"10.9.0.254\"}"
        ),
        (
            "networks.*.ipam.config[].ip_range",
            "FILE networks: {default: {enable_ipv6: true, ipam: {config: [{subnet: 'fd77::/64', ip_range: 'fd77::8000/113'}]}}}",
            "\"ipv6Addresses\":{\"ipRange\":\"fd77::8000/113\"}"
        ),
        (
            "networks.*.ipam.config[].subnet",
            "FILE networks: {default: {ipam: {config: [{subnet: 10.9.0.0/24}]}}}",
            "\"subnet\":\"10.9.0.0/24\""
        ),
        ("volumes.*.driver", "volumes: ['v:/v']\nFILE volumes: {v: {driver: nfs}}", "\"driver\":\"nfs\""),
        (
            "volumes.*.driver_opts",
            "volumes: ['v:/v']\nFILE volumes: {v: {driver_opts: {type: nfs}}}",
            "\"options\":{\"type\":\"nfs\"}"
        ),
        (
            "volumes.*.external",
            "volumes: ['v:/v']\nFILE volumes: {v: {external: true}}",
            "{\"name\":\"v\",\"external\":true"
        ),
        ("volumes.*.labels", "volumes: ['v:/v']\nFILE volumes: {v: {labels: {a: b}}}", "\"labels\":{\"a\":\"b\"}"),
        (
            "volumes.*.x-gantry",
            "volumes: ['v:/v']\nFILE volumes: {v: {x-gantry: {shared: {node: one}}}}",
            "\"sharedOn\":\"one\""
        ),
        (
            "volumes.*.x-gantry.shared",
            "volumes: ['v:/v']\nFILE volumes: {v: {x-gantry: {shared: {node: one}}}}",
            "\"external\":true"
        ),
        (
            "volumes.*.x-gantry.shared.node",
            "volumes: ['v:/v']\nFILE volumes: {v: {x-gantry: {shared: {node: two}}}}",
            "\"sharedOn\":\"two\""
        ),
        ("volumes.*.name", "volumes: ['v:/v']\nFILE volumes: {v: {name: mine}}", "\"source\":\"mine\""),
        ("services.*.annotations", "annotations: [a=b]", "\"annotations\":{\"a\":\"b\"}"),
        ("services.*.blkio_config", "blkio_config: {weight: 300}", "\"blockIo\":{\"weight\":300}"),
        (
            "services.*.blkio_config.device_read_bps",
            "blkio_config: {device_read_bps: [{path: /dev/sda, rate: 12mb}]}",
            "\"readBytes\":[{\"path\":\"/dev/sda\",\"perSecond\":12582912}]"
        ),
        (
            "services.*.blkio_config.device_read_iops",
            "blkio_config: {device_read_iops: [{path: /dev/sda, rate: 120}]}",
            "\"readOperations\":[{\"path\":\"/dev/sda\",\"perSecond\":120}]"
        ),
        (
            "services.*.blkio_config.device_write_bps",
            "blkio_config: {device_write_bps: [{path: /dev/sda, rate: '1024k'}]}",
            "\"writeBytes\":[{\"path\":\"/dev/sda\",\"perSecond\":1048576}]"
        ),
        (
            "services.*.blkio_config.device_write_iops",
            "blkio_config: {device_write_iops: [{path: /dev/sda, rate: 30}]}",
            "\"writeOperations\":[{\"path\":\"/dev/sda\",\"perSecond\":30}]"
        ),
        ("services.*.blkio_config.weight", "blkio_config: {weight: '300'}", "\"blockIo\":{\"weight\":300}"),
        (
            "services.*.blkio_config.weight_device",
            "blkio_config: {weight_device: [{path: /dev/sda, weight: 400}]}",
            "\"weightDevices\":[{\"path\":\"/dev/sda\",\"weight\":400}]"
        ),
        (
            "services.*.blkio_config.weight_device[].path",
            "blkio_config: {weight_device: [{path: /dev/sda, weight: 400}]}",
            "\"path\":\"/dev/sda\""
        ),
        (
            "services.*.blkio_config.weight_device[].weight",
            "blkio_config: {weight_device: [{path: /dev/sda, weight: 400}]}",
            "\"weight\":400"
        ),
        (
            "services.*.blkio_config.device_read_bps[].path",
            "blkio_config: {device_read_bps: [{path: /dev/sdb, rate: 4096}]}",
            "\"path\":\"/dev/sdb\""
        ),
        (
            "services.*.blkio_config.device_read_bps[].rate",
            "blkio_config: {device_read_bps: [{path: /dev/sdb, rate: 4096}]}",
            "\"perSecond\":4096"
        ),
        (
            "services.*.blkio_config.device_read_iops[].path",
            "blkio_config: {device_read_iops: [{path: /dev/sdb, rate: 120}]}",
            "\"path\":\"/dev/sdb\""
        ),
        (
            "services.*.blkio_config.device_read_iops[].rate",
            "blkio_config: {device_read_iops: [{path: /dev/sdb, rate: 120}]}",
            "\"perSecond\":120"
        ),
        (
            "services.*.blkio_config.device_write_bps[].path",
            "blkio_config: {device_write_bps: [{path: /dev/sdb, rate: 8192}]}",
            "\"path\":\"/dev/sdb\""
        ),
        (
            "services.*.blkio_config.device_write_bps[].rate",
            "blkio_config: {device_write_bps: [{path: /dev/sdb, rate: 8192}]}",
            "\"perSecond\":8192"
        ),
        (
            "services.*.blkio_config.device_write_iops[].path",
            "blkio_config: {device_write_iops: [{path: /dev/sdb, rate: 30}]}",
            "\"path\":\"/dev/sdb\""
        ),
        (
            "services.*.blkio_config.device_write_iops[].rate",
            "blkio_config: {device_write_iops: [{path: /dev/sdb, rate: 30}]}",
            "\"perSecond\":30"
        ),
        ("services.*.cgroup", "cgroup: private", "\"namespaces\":{\"cgroup\":\"private\"}"),
        ("services.*.cgroup_parent", "cgroup_parent: m-executor", "\"cgroupParent\":\"m-executor\""),
        ("services.*.container_name", "container_name: my-web", "\"containerName\":\"my-web\""),
        ("services.*.cpu_period", "cpu_period: 50000", "\"cpu\":{\"periodMicros\":50000}"),
        ("services.*.cpu_quota", "cpu_quota: -1", "\"cpu\":{\"quotaMicros\":-1}"),
        ("services.*.cpu_rt_period", "cpu_rt_period: 1400us", "\"cpu\":{\"realtimePeriodMicros\":1400}"),
        ("services.*.cpu_rt_runtime", "cpu_rt_runtime: 400ms", "\"cpu\":{\"realtimeRuntimeMicros\":400000}"),
        ("services.*.cpu_shares", "cpu_shares: '73'", "\"cpu\":{\"shares\":73}"),
        ("services.*.cpuset", "cpuset: 0-2,4", "\"cpu\":{\"set\":\"0-2,4\"}"),
        (
            "services.*.device_cgroup_rules",
            "device_cgroup_rules: ['c 1:3 mr']",
            "\"devices\":{\"cgroupRules\":[\"c 1:3 mr\"]}"
        ),
        (
            "services.*.devices",
            "devices: [/dev/a, '/dev/b:/dev/c', '/dev/d:/dev/e:r']",
            "\"mapped\":[{\"source\":\"/dev/a\",\"target\":\"/dev/a\"},{\"source\":\"/dev/b\",\"target\":\"/dev/c\"},{\"source\":\"/dev/d\",\"target\":\"/dev/e\",\"permissions\":\"r\"}]"
        ),
        ("services.*.devices[].permissions", "devices: [{source: /dev/a, permissions: rw}]", "\"permissions\":\"rw\""),
        ("services.*.devices[].source", "devices: [{source: /dev/a}]", "{\"source\":\"/dev/a\",\"target\":\"/dev/a\"}"),
        (
            "services.*.devices[].target",
            "devices: [{source: /dev/a, target: /dev/b}]",
            "{\"source\":\"/dev/a\",\"target\":\"/dev/b\"}"
        ),
        ("services.*.dns", "dns: 9.9.9.9", "\"dns\":{\"servers\":[\"9.9.9.9\"]}"),
        ("services.*.dns_opt", "dns_opt: ['ndots:2']", "\"dns\":{\"options\":[\"ndots:2\"]}"),
        ("services.*.dns_search", "dns_search: ['', example.com]", "\"dns\":{\"search\":[\"example.com\"]}"),
        ("services.*.domainname", "domainname: example.com", "\"domainname\":\"example.com\""),
        ("services.*.expose", "expose: [80, 7000-7002/udp]", "\"expose\":[\"80\",\"7000-7002/udp\"]"),
        ("services.*.gpus", "gpus: all", "\"requests\":[{\"capabilities\":[\"gpu\"],\"count\":-1}]"),
        ("services.*.group_add", "group_add: [audio, 1000]", "\"groupAdd\":[\"audio\",\"1000\"]"),
        ("services.*.ipc", "ipc: shareable", "\"namespaces\":{\"ipc\":\"shareable\"}"),
        (
            "services.*.links",
            "links: [db, 'db:store']",
            "\"links\":[{\"service\":\"db\",\"alias\":\"db\"},{\"service\":\"db\",\"alias\":\"store\"}]"
        ),
        ("services.*.mac_address", "mac_address: 02:42:ac:11:65:43", "\"macAddress\":\"02:42:ac:11:65:43\""),
        ("services.*.mem_swappiness", "mem_swappiness: 0", "\"memory\":{\"swappiness\":0}"),
        ("services.*.memswap_limit", "mem_limit: 64m\nmemswap_limit: 128m", "\"memory\":{\"withSwapBytes\":134217728}"),
        ("services.*.network_mode", "network_mode: host", "\"namespaces\":{\"network\":\"host\"}"),
        ("services.*.oom_kill_disable", "oom_kill_disable: true", "\"memory\":{\"oomKillDisable\":true}"),
        ("services.*.oom_score_adj", "oom_score_adj: -500", "\"memory\":{\"oomScoreAdj\":-500}"),
        ("services.*.pid", "pid: host", "\"namespaces\":{\"pid\":\"host\"}"),
        (
            "services.*.post_start",
            "post_start: [{command: ./migrate now}]",
            "\"postStart\":[{\"command\":[\"./migrate\",\"now\"]}]"
        ),
        (
            "services.*.pre_start",
            "pre_start: [{command: chown app /data}]",
            "\"preStart\":[{\"process\":{\"command\":[\"chown\",\"app\",\"/data\"]}}]"
        ),
        ("services.*.pre_start[].image", "pre_start: [{image: seed}]", "\"image\":\"seed\""),
        ("services.*.pre_start[].per_replica", "pre_start: [{command: b, per_replica: true}]", "\"perReplica\":true"),
        ("services.*.pull_refresh_after", "pull_policy: refresh\npull_refresh_after: 2h", "\"pullAfter\":"),
        ("services.*.use_api_socket", "use_api_socket: true", "\"source\":\"/var/run/docker.sock\""),
        (
            "services.*.networks.*.interface_name",
            "networks: {default: {interface_name: lan0}}",
            "\"interfaceName\":\"lan0\""
        ),
        (
            "services.*.volumes[].image",
            "volumes: [{type: image, source: assets, target: /b, image: {subpath: a}}]",
            "\"type\":\"image\""
        ),
        (
            "services.*.volumes[].image.subpath",
            "volumes: [{type: image, source: assets, target: /b, image: {subpath: a}}]",
            "\"subpath\":\"a\""
        ),
        ("services.*.pre_stop", "pre_stop: [{command: [a]}]", "\"preStop\":[{\"command\":[\"a\"]}]"),
        .. from key in new[] { "post_start", "pre_start", "pre_stop" }
        from row in new[]
        {
            ("command", "command: [b]", "\"command\":[\"b\"]"),
            ("environment", "command: b, environment: [A=1]", "\"environment\":{\"A\":\"1\"}"),
            ("privileged", "command: b, privileged: true", "\"privileged\":true"),
            ("user", "command: b, user: root", "\"user\":\"root\""),
            ("working_dir", "command: b, working_dir: /x", "\"workingDir\":\"/x\""),
        }
        select ($"services.*.{key}[].{row.Item1}", $"{key}: [{{{row.Item2}}}]", row.Item3),
        ("services.*.privileged", "privileged: true", "\"privileged\":true"),
        ("services.*.runtime", "runtime: runsc", "\"runtime\":\"runsc\""),
        (
            "services.*.security_opt",
            "security_opt: ['no-new-privileges:true', 'label=disable', seccomp=unconfined]",
            "\"securityOpt\":[\"no-new-privileges:true\",\"label=disable\",\"seccomp=unconfined\"]"
        ),
        ("services.*.storage_opt", "storage_opt: {size: 1G}", "\"storageOptions\":{\"size\":\"1G\"}"),
        ("services.*.userns_mode", "userns_mode: host", "\"namespaces\":{\"user\":\"host\"}"),
        ("services.*.uts", "uts: host", "\"namespaces\":{\"uts\":\"host\"}"),
        (
            "services.*.volumes_from",
            "volumes_from: [db:ro]\nFILE services: {db: {volumes: ['/a:/b']}}",
            "{\"type\":\"bind\",\"source\":\"/a\",\"target\":\"/b\",\"readOnly\":true,\"createHostPath\":true}"
        ),
        (
            "services.*.networks.*.driver_opts",
            "networks: {default: {driver_opts: {a: 1}}}",
            "\"driverOptions\":{\"a\":\"1\"}"
        ),
        ("services.*.networks.*.gw_priority", "networks: {default: {gw_priority: 0}}", "\"gatewayPriority\":0"),
        (
            "services.*.networks.*.ipv6_address",
            "networks: {default: {ipv6_address: '2001:db8::7'}}",
            "\"ipv6Address\":\"2001:db8::7\""
        ),
        (
            "services.*.networks.*.link_local_ips",
            "networks: {default: {link_local_ips: [169.254.8.7]}}",
            "\"linkLocalIps\":[\"169.254.8.7\"]"
        ),
        (
            "services.*.networks.*.mac_address",
            "networks: {default: {mac_address: '02:42:ac:11:65:44'}}",
            "\"macAddress\":\"02:42:ac:11:65:44\""
        ),
        (
            "services.*.networks.*.priority",
            "networks: {default: , n: {priority: 5}}\nFILE networks: {n: }",
            "\"networks\":[{\"network\":\"s_n\",\"aliases\":[],\"priority\":5},{\"network\":\"s_default\",\"aliases\":[]}]"
        ),
        (
            "services.*.deploy.resources.reservations.devices",
            "deploy: {resources: {reservations: {devices: [{capabilities: [gpu]}]}}}",
            "\"requests\":[{\"capabilities\":[\"gpu\"],\"count\":-1}]"
        ),
        (
            "services.*.deploy.resources.reservations.generic_resources",
            "deploy: {resources: {reservations: {generic_resources: [{discrete_resource_spec: {kind: SSD, value: 5}}]}}}",
            "\"genericResources\":[{\"kind\":\"SSD\",\"value\":5}]"
        ),
        (
            "services.*.deploy.resources.reservations.generic_resources[].discrete_resource_spec",
            "deploy: {resources: {reservations: {generic_resources: [{discrete_resource_spec: {kind: SSD, value: 5}}]}}}",
            "\"genericResources\":[{\"kind\":\"SSD\",\"value\":5}]"
        ),
        (
            "services.*.deploy.resources.reservations.generic_resources[].discrete_resource_spec.kind",
            "deploy: {resources: {reservations: {generic_resources: [{discrete_resource_spec: {kind: HDD, value: 5}}]}}}",
            "\"kind\":\"HDD\""
        ),
        (
            "services.*.deploy.resources.reservations.generic_resources[].discrete_resource_spec.value",
            "deploy: {resources: {reservations: {generic_resources: [{discrete_resource_spec: {kind: HDD, value: '6'}}]}}}",
            "\"value\":6"
        ),
        (
            "services.*.volumes[].bind.recursive",
            "volumes: [{type: bind, source: /a, target: /b, bind: {recursive: disabled}}]",
            "\"recursive\":\"disabled\""
        ),
        (
            "services.*.volumes[].volume.labels",
            "volumes: [{type: volume, target: /b, volume: {labels: [a=b]}}]",
            "\"labels\":{\"a\":\"b\"}"
        ),
        (
            "services.*.volumes[].volume.subpath",
            "volumes: [{type: volume, source: v, target: /b, volume: {subpath: a/b}}]\nFILE volumes: {v: }",
            "\"subpath\":\"a/b\""
        ),
        ("services.*.ports[].app_protocol", "ports: [{target: 80, app_protocol: http}]", "\"appProtocol\":\"http\""),
        ("services.*.ports[].name", "ports: [{target: 80, name: web}]", "\"ports\":[{\"target\":80,\"name\":\"web\"}]"),
        ("services.*.gpus[].capabilities", "gpus: [{capabilities: [gpu, tpu]}]", "\"capabilities\":[\"gpu\",\"tpu\"]"),
        ("services.*.gpus[].count", "gpus: [{capabilities: [gpu], count: 2}]", "\"count\":2"),
        (
            "services.*.gpus[].device_ids",
            "gpus: [{capabilities: [gpu], device_ids: ['0', '3']}]",
            "\"ids\":[\"0\",\"3\"]"
        ),
        ("services.*.gpus[].driver", "gpus: [{capabilities: [gpu], driver: nvidia}]", "\"driver\":\"nvidia\""),
        ("services.*.gpus[].options", "gpus: [{capabilities: [gpu], options: [a=b]}]", "\"options\":{\"a\":\"b\"}"),
        (
            "services.*.deploy.resources.reservations.devices[].capabilities",
            "deploy: {resources: {reservations: {devices: [{capabilities: [gpu, tpu]}]}}}",
            "\"capabilities\":[\"gpu\",\"tpu\"]"
        ),
        (
            "services.*.deploy.resources.reservations.devices[].count",
            "deploy: {resources: {reservations: {devices: [{capabilities: [gpu], count: 2}]}}}",
            "\"count\":2"
        ),
        (
            "services.*.deploy.resources.reservations.devices[].device_ids",
            "deploy: {resources: {reservations: {devices: [{capabilities: [gpu], device_ids: ['0', '3']}]}}}",
            "\"ids\":[\"0\",\"3\"]"
        ),
        (
            "services.*.deploy.resources.reservations.devices[].driver",
            "deploy: {resources: {reservations: {devices: [{capabilities: [gpu], driver: nvidia}]}}}",
            "\"driver\":\"nvidia\""
        ),
        (
            "services.*.deploy.resources.reservations.devices[].options",
            "deploy: {resources: {reservations: {devices: [{capabilities: [gpu], options: [a=b]}]}}}",
            "\"options\":{\"a\":\"b\"}"
        ),
        (
            ".secrets",
            "secrets: [k]\nFILE secrets: {k: {environment: K}}",
            "\"secrets\":[{\"name\":\"s_k\",\"environment\":\"K\"}]"
        ),
        (
            ".configs",
            "configs: [k]\nFILE configs: {k: {content: '$$x'}}",
            "\"configs\":[{\"name\":\"s_k\",\"content\":\"$x\"}]"
        ),
        ("services.*.build", "build: ./app", "\"build\":{\"context\":\"./app\"}"),
        (
            "services.*.configs",
            "configs: [k]\nFILE configs: {k: {file: ./k}}",
            "\"configs\":[{\"source\":\"s_k\",\"target\":\"/k\"}]"
        ),
        (
            "services.*.secrets",
            "secrets: [k]\nFILE secrets: {k: {file: ./k}}",
            "\"secrets\":[{\"source\":\"s_k\",\"target\":\"/run/secrets/k\"}]"
        ),
        (
            "services.*.build.additional_contexts",
            "build: {additional_contexts: [a=./b]}",
            "\"additionalContexts\":{\"a\":\"./b\"}"
        ),
        ("services.*.build.args", "build: {args: [A=1, NONE]}", "\"args\":{\"A\":\"1\",\"NONE\":null}"),
        ("services.*.build.cache_from", "build: {cache_from: [a:1]}", "\"cacheFrom\":[\"a:1\"]"),
        (
            "services.*.build.cache_to",
            "build: {cache_to: ['type=local,dest=c']}",
            "\"cacheTo\":[\"type=local,dest=c\"]"
        ),
        (
            "services.*.build.context",
            "build: {context: https://example.org/app.git}",
            "\"context\":\"https://example.org/app.git\""
        ),
        ("services.*.build.dockerfile", "build: {dockerfile: other.Dockerfile}", "\"dockerfile\":\"other.Dockerfile\""),
        ("services.*.build.dockerfile_inline", "build: {dockerfile_inline: FROM a}", "\"dockerfileInline\":\"FROM a\""),
        ("services.*.build.extra_hosts", "build: {extra_hosts: [a=10.0.0.1]}", "\"extraHosts\":[\"a:10.0.0.1\"]"),
        ("services.*.build.labels", "build: {labels: [a=b]}", "\"labels\":{\"a\":\"b\"}"),
        ("services.*.build.network", "build: {network: host}", "\"network\":\"host\""),
        ("services.*.build.no_cache", "build: {no_cache: true}", "\"noCache\":true"),
        ("services.*.build.platforms", "build: {platforms: [linux/arm64]}", "\"platforms\":[\"linux/arm64\"]"),
        ("services.*.build.pull", "build: {pull: true}", "\"pull\":true"),
        (
            "services.*.build.secrets",
            "build: {secrets: [k]}\nFILE secrets: {k: {file: ./k}}",
            "\"secrets\":[{\"source\":\"s_k\",\"id\":\"k\"}]"
        ),
        ("services.*.build.shm_size", "build: {shm_size: 1m}", "\"shmSizeBytes\":1048576"),
        ("services.*.build.ssh", "build: {ssh: [default]}", "\"ssh\":[\"default\"]"),
        ("services.*.build.tags", "build: {tags: [a:2]}", "\"tags\":[\"a:2\"]"),
        ("services.*.build.target", "build: {target: prod}", "\"target\":\"prod\""),
        (
            "services.*.build.ulimits",
            "build: {ulimits: {nofile: 9}}",
            "\"ulimits\":[{\"name\":\"nofile\",\"soft\":9,\"hard\":9}]"
        ),
        (
            "services.*.build.entitlements",
            "build: {entitlements: [network.host]}",
            "\"entitlements\":[\"network.host\"]"
        ),
        ("services.*.build.no_cache_filter", "build: {no_cache_filter: prod}", "\"noCacheFilter\":[\"prod\"]"),
        ("services.*.build.privileged", "build: {privileged: true}", "\"privileged\":true"),
        ("services.*.build.provenance", "build: {provenance: false}", "\"provenance\":\"false\""),
        ("services.*.build.sbom", "build: {sbom: generator=a/b}", "\"sbom\":\"generator=a/b\""),
        (
            "services.*.build.secrets[].source",
            "build: {secrets: [{source: k}]}\nFILE secrets: {k: {file: ./k}}",
            "\"id\":\"k\""
        ),
        (
            "services.*.build.secrets[].target",
            "build: {secrets: [{source: k, target: t}]}\nFILE secrets: {k: {file: ./k}}",
            "\"id\":\"t\""
        ),
        (
            "services.*.configs[].gid",
            "configs: [{source: k, gid: '5'}]\nFILE configs: {k: {file: ./k}}",
            "\"gid\":\"5\""
        ),
        (
            "services.*.configs[].mode",
            "configs: [{source: k, mode: 0440}]\nFILE configs: {k: {file: ./k}}",
            "\"mode\":288"
        ),
        ("services.*.configs[].source", "configs: [{source: k}]\nFILE configs: {k: {file: ./k}}", "\"source\":\"s_k\""),
        (
            "services.*.configs[].target",
            "configs: [{source: k, target: /etc/k}]\nFILE configs: {k: {file: ./k}}",
            "\"target\":\"/etc/k\""
        ),
        ("services.*.configs[].uid", "configs: [{source: k, uid: 5}]\nFILE configs: {k: {file: ./k}}", "\"uid\":\"5\""),
        (
            "services.*.secrets[].gid",
            "secrets: [{source: k, gid: '5'}]\nFILE secrets: {k: {file: ./k}}",
            "\"gid\":\"5\""
        ),
        (
            "services.*.secrets[].mode",
            "secrets: [{source: k, mode: '0400'}]\nFILE secrets: {k: {file: ./k}}",
            "\"mode\":256"
        ),
        ("services.*.secrets[].source", "secrets: [{source: k}]\nFILE secrets: {k: {file: ./k}}", "\"source\":\"s_k\""),
        (
            "services.*.secrets[].target",
            "secrets: [{source: k, target: pw}]\nFILE secrets: {k: {file: ./k}}",
            "\"target\":\"/run/secrets/pw\""
        ),
        (
            "services.*.x-gantry.secret_env",
            "x-gantry: {secret_env: {PASSWORD: k}}\nFILE secrets: {k: {file: ./k}}",
            "\"isVariable\":true"
        ),
        (
            "services.*.secrets[].uid",
            "secrets: [{source: k, uid: '5'}]\nFILE secrets: {k: {file: ./k}}",
            "\"uid\":\"5\""
        ),
        (
            "services.*.deploy.rollback_config",
            "deploy: {rollback_config: {order: start-first}}",
            "\"rollback\":{\"order\":\"startFirst\"}"
        ),
        (
            "services.*.deploy.update_config",
            "deploy: {update_config: {order: start-first}}",
            "\"update\":{\"order\":\"startFirst\"}"
        ),
        ("services.*.deploy.rollback_config.delay", "deploy: {rollback_config: {delay: 7s}}", "\"delay\":\"00:00:07\""),
        (
            "services.*.deploy.rollback_config.failure_action",
            "deploy: {rollback_config: {failure_action: continue}}",
            "\"failureAction\":\"continue\""
        ),
        (
            "services.*.deploy.rollback_config.max_failure_ratio",
            "deploy: {rollback_config: {max_failure_ratio: 0.25}}",
            "\"maxFailureRatio\":0.25"
        ),
        (
            "services.*.deploy.rollback_config.monitor",
            "deploy: {rollback_config: {monitor: 9s}}",
            "\"monitor\":\"00:00:09\""
        ),
        (
            "services.*.deploy.rollback_config.order",
            "deploy: {rollback_config: {order: start-first}}",
            "\"order\":\"startFirst\""
        ),
        (
            "services.*.deploy.rollback_config.parallelism",
            "deploy: {rollback_config: {parallelism: 0}}",
            "\"parallelism\":0"
        ),
        ("services.*.deploy.update_config.delay", "deploy: {update_config: {delay: 7s}}", "\"delay\":\"00:00:07\""),
        (
            "services.*.deploy.update_config.failure_action",
            "deploy: {update_config: {failure_action: rollback}}",
            "\"failureAction\":\"rollback\""
        ),
        (
            "services.*.deploy.update_config.max_failure_ratio",
            "deploy: {update_config: {max_failure_ratio: '0.25'}}",
            "\"maxFailureRatio\":0.25"
        ),
        (
            "services.*.deploy.update_config.monitor",
            "deploy: {update_config: {monitor: 0s}}",
            "\"monitor\":\"00:00:00\""
        ),
        (
            "services.*.deploy.update_config.order",
            "deploy: {update_config: {order: start-first}}",
            "\"order\":\"startFirst\""
        ),
        (
            "services.*.deploy.update_config.parallelism",
            "deploy: {update_config: {parallelism: 3}}",
            "\"parallelism\":3"
        ),
        ("secrets.*.driver", "secrets: [k]\nFILE secrets: {k: {driver: vault}}", "\"driver\":{\"name\":\"vault\""),
        (
            "secrets.*.driver_opts",
            "secrets: [k]\nFILE secrets: {k: {driver: vault, driver_opts: {path: db}}}",
            "\"secretLabels\":{\"path\":\"db\"}"
        ),
        ("secrets.*.environment", "secrets: [k]\nFILE secrets: {k: {environment: K}}", "\"environment\":\"K\""),
        (
            "secrets.*.external",
            "secrets: [k]\nFILE secrets: {k: {external: true}}",
            "\"secrets\":[{\"name\":\"k\",\"external\":true"
        ),
        ("secrets.*.file", "secrets: [k]\nFILE secrets: {k: {file: ./k.txt}}", "\"file\":\"./k.txt\""),
        (
            "secrets.*.x-gantry",
            "secrets: [k]\nFILE secrets: {k: {file: ./k, x-gantry: {variable: A}}}",
            "\"variable\":\"A\""
        ),
        (
            "secrets.*.x-gantry.generate",
            "secrets: [k]\nFILE secrets: {k: {x-gantry: {generate: 32}}}",
            "\"generatedLength\":32"
        ),
        (
            "secrets.*.x-gantry.stored",
            "secrets: [k]\nFILE secrets: {k: {x-gantry: {stored: true}}}",
            "\"isStored\":true"
        ),
        (
            "secrets.*.x-gantry.unchecked",
            "secrets: [k]\nFILE secrets: {k: {file: ./k, x-gantry: {unchecked: true}}}",
            "\"isUnchecked\":true"
        ),
        (
            "secrets.*.x-gantry.variable",
            "secrets: [k]\nFILE secrets: {k: {file: ./k, x-gantry: {variable: B}}}",
            "\"variable\":\"B\""
        ),
        ("secrets.*.labels", "secrets: [k]\nFILE secrets: {k: {file: ./k, labels: [a=b]}}", "\"labels\":{\"a\":\"b\"}"),
        ("secrets.*.name", "secrets: [k]\nFILE secrets: {k: {file: ./k, name: mine}}", "\"source\":\"mine\""),
        ("configs.*.content", "configs: [k]\nFILE configs: {k: {content: a b}}", "\"content\":\"a b\""),
        ("configs.*.environment", "configs: [k]\nFILE configs: {k: {environment: K}}", "\"environment\":\"K\""),
        (
            "configs.*.external",
            "configs: [k]\nFILE configs: {k: {external: true}}",
            "\"configs\":[{\"name\":\"k\",\"external\":true"
        ),
        ("configs.*.file", "configs: [k]\nFILE configs: {k: {file: ./k.txt}}", "\"file\":\"./k.txt\""),
        ("configs.*.labels", "configs: [k]\nFILE configs: {k: {file: ./k, labels: [a=b]}}", "\"labels\":{\"a\":\"b\"}"),
        ("configs.*.name", "configs: [k]\nFILE configs: {k: {file: ./k, name: mine}}", "\"source\":\"mine\""),
        (
            "secrets.*.template_driver",
            "secrets: [k]\nFILE secrets: {k: {file: ./k, template_driver: golang}}",
            "\"templateDriver\":\"golang\""
        ),
        (
            "configs.*.template_driver",
            "configs: [k]\nFILE configs: {k: {file: ./k, template_driver: golang}}",
            "\"templateDriver\":\"golang\""
        ),
        (".include", "FILE include: [base/base.yaml]", "\"name\":\"b\""),
        ("services.*.label_file", "label_file: web.env", "\"labels\":{\"FROM_FILE\":\"1\"}"),
        ("include[].env_file", "FILE include: [{path: base/env.yaml, env_file: web.env}]", "\"user\":\"1\""),
        ("include[].path", "FILE include: [{path: [base/base.yaml]}]", "\"user\":\"from-base\""),
        (
            "include[].project_directory",
            "FILE include: [{path: base/env.yaml, project_directory: dir}]",
            "/project/dir/data"
        ),
    ];
}
