namespace Gantry.Benchmarks.Features;

/// <summary>The inputs of <see cref="FeatureSpeed"/>. The log lines are those of dpkg on this machine.</summary>
internal static class Workloads
{
    private const string Hash = "tar -c files | openssl sha256";
    private const string Restic = "RESTIC_PASSWORD=bench restic -q --cache-dir restic-cache -r restic";

    public static IReadOnlyList<Workload> All { get; } =
    [
        new(
            "services",
            3,
            "services",
            """
            for n in $(seq "$N"); do service s$n 'environment: [V=$V]'; done | project >compose.yaml
            echo V=0 >.env; gantry up --yes; compose up -d
            """,
            new Job("`stack config`", "gantry stack config", "Compose", "compose config"),
            new Job("`up` without a change", "gantry up --yes", "Compose", "compose up -d") { IsHeadline = true },
            new Job("`plan`", "V=1 gantry plan", "Compose's dry run", "V=1 compose up -d --dry-run"),
            new Job("`ps`", "gantry ps", "Compose", "compose ps"),
            new Job("`status`", "gantry status", "Compose's `ps`", "compose ps"),
            new Job("tasks through REST", "rest tasks", "the engine's list", "engine containers/json"),
            new Job("tasks through gRPC", "grpc ListTasks {}", "`docker ps`", "docker ps"),
            new Job("`top`", "gantry top", "Compose", "compose top"),
            new Job("`exec true`", "gantry exec -T s1 true", "Compose", "compose exec -T s1 true"),
            new Job("`run --rm true`", "gantry run --rm -T s1 true", "Compose", "compose run --rm -T s1 true"),
            new Job("`stop` and `start`", "gantry stop; gantry start", "Compose", "compose stop; compose start"),
            new Job("`down` and `up`", "gantry down --yes; gantry up --yes", "Compose", "compose down; compose up -d")
        ),
        new(
            "stacks",
            10,
            "stacks with routes",
            """
            for n in $(seq "$N"); do
              service web "network_mode: none, deploy: {replicas: 0}" | project >compose.yaml
              service api "deploy: {replicas: 0}, x-gantry: {ingress: {host: s$n.test, port: 80}}" >>compose.yaml
              gantry deploy s$n --yes
            done
            seq -f 'V%.0f=value' "$N" >variables
            """,
            AskOnce("`stack ls`", "gantry stack ls"),
            AskOnce("`service ls`", "gantry service ls"),
            AskOnce("`conditions`", "gantry conditions"),
            AskOnce("`history`", "gantry history -p s1"),
            AskOnce("`events`", "gantry events"),
            AskOnce("`audit export`", "gantry audit export"),
            AskOnce("`ingress export caddyfile`", "gantry ingress export caddyfile"),
            AskOnce("`secret set`", "date +%N | gantry secret set key"),
            AskOnce("`env import`", "gantry env import variables -p s1 --yes"),
            AskOnce("stacks through REST", "rest stacks"),
            AskOnce("stacks through gRPC", "grpc ListStacks {}")
        ),
        new(
            "settings",
            1_000,
            "ports and variables",
            """
            seq -f 'V%.0f=value' "$N" >.env
            service web "env_file: .env, deploy: {replicas: 0}, ports: ['20000-$((19999 + N)):20000-$((19999 + N))/udp']" | project >compose.yaml
            """,
            new Job("`validate`", "gantry validate", "Compose's `config`", "compose config -q"),
            new Job("`plan`", "gantry plan", "Compose's `config`", "compose config -q")
        ),
        new(
            "mounts",
            2_000,
            "mounted files",
            "copy_files; service web 'volumes: [./files:/files:ro]' | project >compose.yaml; up",
            new Job("`up` without a change", "gantry up --yes", "hashing them", Hash) { MaxRatio = 1 },
            // The watch for a failure that follows has a fixed length.
            new Job("`up` with one changed file, until it is there", UpUntilMounted, "hashing them", Hash)
            {
                Prepare = "gantry up --yes; date +%N >files/changed",
                MaxRatio = 1.5,
            }
        ),
        new(
            "volumes",
            5_000,
            "files in a volume",
            $$"""
            copy_files; deploy_volume; touch target
            gantry backup run app_web; {{Restic}} init; {{Restic}} backup files
            """,
            new Job("`backup run` without a change", "gantry backup run app_web", "restic", $"{Restic} backup files")
            {
                MaxRatio = 1.2,
                IsHeadline = true,
            },
            new Job(
                "`volume backup`",
                "gantry volume backup app_data ours.tar",
                "tar",
                "tar -cf plain.tar files; sync plain.tar"
            )
            {
                Prepare = "rm -f ours.tar plain.tar",
                MaxRatio = 1.5,
            },
            new Job("`cp` out of a container", "gantry cp web:/data ours", "docker", "docker cp -q $(<id):/data plain")
            {
                Prepare = "rm -rf ours plain",
            },
            new Job(
                "`volume restore`",
                "gantry volume restore app_data ours.tar --yes",
                "tar",
                "tar -xf plain.tar -C plain; sync -f plain"
            )
            {
                Prepare = "gantry stop; rm -rf plain; mkdir plain",
                MaxRatio = 1.5,
            },
            new Job(
                "`backup restore`",
                "gantry backup restore app_data --yes",
                "restic",
                $"{Restic} restore latest -t plain; sync -f plain"
            )
            {
                Prepare = "rm -rf plain",
            },
            new Job(
                "`volume move`",
                "gantry volume move app_data --to $(<target)",
                "a tar pipe",
                "tar -c files | tar -xC plain; sync -f plain"
            )
            {
                Prepare = """
                rm -rf plain; mkdir plain; gantry node uncordon "$WORKER"
                if [ "$(cat target)" = "$WORKER" ]; then echo "$SERVER"; else echo "$WORKER"; fi >next; mv next target
                """,
                MaxRatio = 1.5,
                IsHeadline = true,
            }
        ),
        new(
            "pipes",
            50,
            "MB",
            "service web '' | project >compose.yaml; up",
            new Job(
                "`exec` with a pipe out",
                $"gantry exec -T web {Zeros} | {CountsAll}",
                "docker",
                $"docker exec $(<id) {Zeros} | {CountsAll}"
            )
            {
                MaxRatio = 1.3,
            },
            new Job(
                "`exec` with a pipe in",
                $"{Zeros} | gantry exec -T web {Discards}",
                "docker",
                $"{Zeros} | docker exec -i $(<id) {Discards}"
            )
            {
                MaxRatio = 1.3,
            }
        ),
        new(
            "logs",
            15_000,
            "log lines",
            """
            service web 'logging: {driver: json-file, options: {max-size: 1g}}' | project >compose.yaml; up
            while cat /var/log/dpkg.log; do :; done | head -n "$N" >lines || true
            gantry exec -T web sh -c 'cat >/proc/1/fd/1' <lines
            until [ "$(docker logs "$(<id)" | wc -l)" = "$N" ]; do sleep 0.1; done
            """,
            new Job("`logs`", "gantry logs web >out", "docker", "docker logs $(<id) >out")
            {
                MaxRatio = 1.3,
                IsHeadline = true,
            },
            new Job(
                "`logs --grep`",
                "gantry logs web --grep 'installed lib' >out",
                "docker and grep",
                "docker logs $(<id) | grep 'installed lib' >out"
            ),
            new Job(
                "logs through REST",
                "rest services/app_web/logs >out",
                "the engine's API",
                """engine "containers/$(<id)/logs?stdout=1&timestamps=1" >out"""
            ),
            new Job(
                "logs through gRPC",
                """grpc StreamServiceLogs '{"name": "app_web"}' >out""",
                "docker",
                "docker logs -t $(<id) >out"
            )
        ),
    ];

    private const string Zeros = "dd if=/dev/zero bs=1M count=$N status=none";
    private const string CountsAll = "{ [ $(wc -c) = $((N << 20)) ]; }";
    private const string Discards = "dd of=/dev/null bs=1M status=none";

    private const string UpUntilMounted = """
        gantry up --yes >/dev/null 2>&1 &
        until docker ps -qf name=app-web | head -n 1 | xargs -I ID docker exec ID cat /files/changed 2>/dev/null | cmp -s files/changed; do sleep 0.05; done
        """;

    // Docker has no such command. Its floor is a client that starts, and asks its server one question.
    private static Job AskOnce(string name, string script) => new(name, script, "`docker ps`", "docker ps -qn 1");
}
