using Gantry.Cli.Output;
using Gantry.Model.Sources;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Tasks;

/// <summary>Builds commits with a real Docker Engine and BuildKit inside the builder.</summary>
[Collection(nameof(Alone))]
public sealed class BuilderTests(LocalEngine engine) : IClassFixture<LocalEngine>, IAsyncLifetime
{
    private const string Base = """
        FROM scratch
        COPY busybox /bin/
        RUN ["/bin/busybox", "--install", "/bin"]
        STOPSIGNAL SIGKILL
        CMD ["httpd", "-f", "-p", "80"]

        """;

    private readonly string _stack = RandomStack.CreateName("built");
    private GitServer _git = null!;
    private ServerProcess _server = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await BuilderImage.ImportAsync(socket: null, mirror: "", Ct);
        _git = await GitServer.StartAsync();
        _server = await ServerProcess.StartAsync(engine, Ct);
        await _git.CommitAsync("base", [("base/Dockerfile", Base)]);
        await _git.RunAsync("cp /bin/busybox base/");
        await RunAsync(
            $"gantry node update $(gantry node ls -q) --label-add gantry.build=true; gantry cluster update --builder-image {BuilderImage.Name} --build-memory 400m"
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _git.DisposeAsync();
    }

    [Fact]
    public async Task A_build_gets_its_contexts_arguments_and_secrets_and_nothing_else()
    {
        var longPath = $"{new string('a', 90)}/{new string('b', 90)}";
        await CommitAsync("services: {web: {build: base}}");
        await RunAsync($"gantry deploy {_stack} --yes --git {_git.GetUrl()}; gantry source pause {_stack}");
        var address = await RunAsync($"gantry exec {_stack}_web hostname -i");
        await _git.CommitAsync(
            "files",
            [
                ($"app/{longPath}", "long"),
                ("app/ignored", "x"),
                ("app/.dockerignore", "ignored"),
                ("app/run", "#!/bin/sh\necho runs"),
                ("docs/page", "page"),
                ("key", "from-file"),
            ]
        );
        await _git.RunAsync($"chmod +x app/run; ln -s {longPath} app/link");
        await CommitAsync(
            $$$"""
            services:
              base: {build: base, deploy: {replicas: 0}}
              web:
                build:
                  context: app
                  target: wanted
                  args: {COLOUR: "${COLOUR:-none}"}
                  additional_contexts: {base: "service:base", docs: docs}
                  secrets: [file, variable]
                  dockerfile_inline: |
                    FROM base AS wanted
                    ARG COLOUR
                    COPY . /app
                    COPY --from=docs page /app/
                    RUN --mount=type=secret,id=file --mount=type=secret,id=variable echo $$COLOUR $$(cat /run/secrets/* | wc -c) >/app/result
                    RUN ! test -e /run/gantry && ! test -e /run/docker.sock && ! test -e /run/secrets/runtime && ! env | grep -q TOKEN
                    RUN ! nc -w 2 {{{address}}} 80 </dev/null && ! mount -t tmpfs none /app
                    FROM missing
                secrets: [runtime]
            secrets:
              file: {file: key}
              variable: {environment: TOKEN}
              runtime: {x-gantry: {generate: 32}}
            """
        );

        await RunAsync($"gantry env set -p {_stack} COLOUR=red TOKEN=stored --yes; gantry source sync {_stack}");

        Assert.Equal(
            $"red {"from-file".Length + "stored".Length} long page runs .dockerignore {longPath[..90]} link page result run",
            await RunAsync(
                $"gantry exec {_stack}_web sh -c 'cd /app; echo $(cat result) $(cat link) $(cat page) $(./run) $(ls -A)'"
            )
        );
    }

    [Fact]
    public async Task A_build_that_exhausts_its_memory_or_the_disk_fails_alone_and_says_so()
    {
        await using var disk = await Ext4Disk.MountAsync(mebibytes: 1024);
        var cache = ClusterBuild.GetCacheVolume(_stack);
        await HostTool.RunAsync(
            Ct,
            "docker",
            "volume",
            "create",
            "-o",
            "type=none",
            "-o",
            "o=bind",
            "-o",
            $"device={disk.Folder}",
            cache
        );
        await CommitAsync("services: {web: {build: base}}");
        await RunAsync($"gantry deploy {_stack} --yes --git {_git.GetUrl()}; gantry source pause {_stack}");
        var started = $"gantry exec {_stack}_web sh -c 'hostname; cut -d\" \" -f22 /proc/1/stat'";
        var process = await RunAsync(started);

        Assert.Contains(
            "killed at its memory limit of 400MiB",
            await FailAsync("dd if=/dev/zero of=/dev/null bs=900M count=1"),
            StringComparison.Ordinal
        );
        var full = await FailAsync("for i in $(seq 100); do dd if=/dev/zero bs=1M count=20 >>/big; sleep 0.05; done");
        Assert.Contains("disk of its node was nearly full", full, StringComparison.Ordinal);
        Assert.DoesNotContain("No space left", full, StringComparison.Ordinal);
        Assert.Matches("(?s)build of web has failed.*the reason", await FailAsync("seq 500; echo the reason; false"));
        Assert.Equal(process, await RunAsync(started));

        await _git.CommitAsync("fix", [("base/Dockerfile", $"{Base}RUN touch /fixed")]);
        await RunAsync(
            $"gantry source sync {_stack}; gantry exec {_stack}_web cat /fixed; gantry stack rm {_stack} --yes"
        );
        await HostTool.RunAsync(Ct, "docker", "volume", "rm", cache);

        async Task<string> FailAsync(string step)
        {
            await _git.CommitAsync("step", [("base/Dockerfile", $"{Base}RUN {step}")]);
            return (await CreateClient().RunAsync(Ct, "source", "sync", _stack, "--quiet"))
                .Expect(ExitCode.DeploymentFailed)
                .Errors;
        }
    }

    [Fact]
    public async Task A_build_fails_and_says_so_if_the_containerd_of_its_builder_ends()
    {
        var image = $"localhost/lab/{_stack}:1";
        await HostTool.RunAsync(
            Ct,
            "docker",
            "run",
            "--name",
            _stack,
            BuilderImage.Name,
            "sh",
            "-c",
            "rm $(which containerd)"
        );
        await HostTool.RunAsync(Ct, "docker", "commit", _stack, image);
        await HostTool.RunAsync(Ct, "docker", "rm", _stack);
        await RunAsync($"gantry cluster update --builder-image {image}");
        await CommitAsync("services: {web: {build: base}}");

        var output = await RunAsync($"! gantry deploy {_stack} --yes --git {_git.GetUrl()} 2>&1");

        Assert.Contains("the Docker Engine of its builder has ended", output, StringComparison.Ordinal);
    }

    private Task<string> CommitAsync(string compose) => _git.CommitAsync("compose", [("compose.yaml", compose)]);

    private GantryCommand CreateClient() => new(_server.Folder) { ["GANTRY_HOST"] = $"unix://{_server.SocketPath}" };

    private async Task<string> RunAsync(string script) =>
        (await CreateClient().RunScriptAsync(script, Ct)).ExpectSuccess().Output.Trim();
}
