using Gantry.Cli.Output;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Compose;

/// <summary>Images that a deploy builds first, with this machine's docker.</summary>
public sealed class BuildTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    private readonly DirectoryInfo _project = Directory.CreateTempSubdirectory("gt-build-");
    private readonly string _stack = RandomStack.CreateName("built");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private ServerProcess Server => shared.Process;

    public async ValueTask InitializeAsync()
    {
        Directory.CreateDirectory(Path.Combine(_project.FullName, "app"));
        await WriteAsync(
            "app/Dockerfile",
            "FROM busybox:1.36\nARG WORD\nENV WORD=$WORD\nCOPY page /page\nCMD [\"sleep\", \"3600\"]\n"
        );
        await WriteAsync("app/page", "one");
    }

    public async ValueTask DisposeAsync()
    {
        await RunAsync("stack", "rm", _stack, "--yes");
        var images = await HostTool.RunAsync(
            CancellationToken.None,
            "docker",
            "image",
            "ls",
            "-aq",
            "--filter",
            $"label=built-for={_stack}"
        );
        foreach (var image in images.Split('\n', StringSplitOptions.RemoveEmptyEntries).Distinct())
            await HostTool.TryRunAsync(CancellationToken.None, "docker", "image", "rm", "-f", image);
        _project.Delete(recursive: true);
    }

    [Fact]
    public async Task Built_images_run_and_only_changed_services_are_replaced()
    {
        await WriteComposeAsync(image: null);
        var rejected = (await DeployAsync("--no-build")).Expect(ExitCode.Error);
        Assert.Contains("was not built", rejected.Errors, StringComparison.Ordinal);

        (await DeployAsync()).ExpectSuccess();
        var first = Assert.Single(await Server.Cluster.GetRunningAsync(_stack, Ct));
        Assert.Equal("one ok", await PageAsync(first.Id));

        // A deploy without a build, or with an identical build, changes nothing.
        Assert.Contains("already up to date", (await DeployAsync()).ExpectSuccess().Output, StringComparison.Ordinal);
        Assert.Contains(
            "already up to date",
            (await DeployAsync("--build")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        (await DeployAsync("--resolve-image", "always")).ExpectSuccess();

        await WriteAsync("app/page", "two");
        Assert.Contains(
            "already up to date",
            (await DeployAsync("--no-build")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        (await DeployAsync()).ExpectSuccess();
        var second = Assert.Single(await Server.Cluster.GetRunningAsync(_stack, Ct));
        Assert.NotEqual(first.Id, second.Id);
        Assert.Equal("two ok", await PageAsync(second.Id));
    }

    [Fact]
    public async Task The_next_deploy_uses_what_the_build_command_has_built()
    {
        await WriteComposeAsync(image: null);
        (await DeployAsync()).ExpectSuccess();

        (
            await RunAsync(
                "build",
                "-p",
                _stack,
                "-f",
                Path.Combine(_project.FullName, "compose.yaml"),
                "--build-arg",
                "WORD=given"
            )
        ).ExpectSuccess();
        (await DeployAsync()).ExpectSuccess();

        Assert.Equal("one given", await PageAsync(Assert.Single(await Server.Cluster.GetRunningAsync(_stack, Ct)).Id));
    }

    [Fact]
    public async Task A_service_with_both_image_and_build_runs_the_image_if_not_built()
    {
        await WriteComposeAsync(image: "busybox:1.36");

        (await DeployAsync()).ExpectSuccess();

        var container = Assert.Single(await Server.Cluster.GetRunningAsync(_stack, Ct));
        Assert.Equal(
            "busybox:1.36",
            (await HostTool.RunAsync(Ct, "docker", "inspect", "-f", "{{.Config.Image}}", container.Id)).Trim()
        );
    }

    [Fact]
    public async Task A_build_gets_the_base_that_was_just_built_and_the_values_of_the_file_and_equal_builds_run_once()
    {
        await using var registry = await LocalRegistry.StartAsync(Ct);
        var published = $"{registry.Host}/base:latest";
        await registry.PushAsync("base", "latest", Ct);
        await WriteAsync(".env", "FROM_FILE=file\nSTORED=file\n");
        await WriteAsync(
            "compose.yaml",
            $$$"""
            x-app: &app
              command: [sleep, "3600"]
              stop_signal: SIGKILL
              build:
                context: app
                labels: [built-for={{{_stack}}}]
                additional_contexts: {base: "service:base"}
                secrets: [one, two]
                no_cache: true
                dockerfile_inline: |
                  FROM base
                  RUN --mount=type=secret,id=one --mount=type=secret,id=two echo $$(cat /run/secrets/one) $$(cat /run/secrets/two) >/values
                  RUN cat /proc/sys/kernel/random/uuid >/build
            services:
              base: {build: {context: app, labels: [built-for={{{_stack}}}]}, image: "{{{published}}}", pull_policy: build, scale: 0}
              web: *app
              worker: *app
            secrets: {one: {environment: FROM_FILE}, two: {environment: STORED}}
            """
        );
        (await RunAsync("env", "set", "-p", _stack, "STORED=stored", "--yes")).ExpectSuccess();

        (await DeployAsync()).ExpectSuccess();

        var containers = await Server.Cluster.GetRunningAsync(_stack, Ct);
        var found = await Task.WhenAll(
            containers.Select(container =>
                HostTool.RunAsync(Ct, "docker", "exec", container.Id, "cat", "/page", "/values", "/build")
            )
        );
        Assert.StartsWith("onefile stored\n", found[0], StringComparison.Ordinal);
        Assert.Equal([found[0], found[0]], found);
    }

    [Fact]
    public async Task A_service_that_names_the_built_image_of_another_does_not_get_an_outdated_one_from_the_client()
    {
        var image = $"localhost/{_stack}";
        var compose = $$$"""
            services:
              web: {build: {context: app, labels: [built-for={{{_stack}}}]}, image: {{{image}}}, pull_policy: build, stop_signal: SIGKILL}
              worker: {image: "{{{image}}}:latest", stop_signal: SIGKILL}
            """;
        await WriteAsync("compose.yaml", compose);
        (await DeployAsync()).ExpectSuccess();

        // As on a machine whose last build is older than a colleague's.
        await HostTool.RunAsync(Ct, "docker", "tag", LocalEngine.Busybox, image);
        await WriteAsync("compose.yaml", $"{compose}\n  added: {{image: {image}, stop_signal: SIGKILL}}\n");
        (await DeployAsync()).ExpectSuccess();
        await HostTool.RunAsync(Ct, "docker", "image", "rm", image);

        var containers = await Server.Cluster.GetRunningAsync(_stack, Ct);
        var pages = containers.Select(container =>
            HostTool.RunAsync(Ct, "docker", "exec", container.Id, "cat", "/page")
        );
        Assert.Equal(["one", "one", "one"], await Task.WhenAll(pages));
    }

    [Fact]
    public async Task A_build_that_fails_deploys_nothing_and_shows_why()
    {
        await WriteComposeAsync(image: null);
        await WriteAsync("app/Dockerfile", "FROM busybox:1.36\nCOPY missing /\n");

        var failed = (await DeployAsync("--build")).Expect(ExitCode.Error);

        Assert.Contains("missing", failed.Errors, StringComparison.Ordinal);
        Assert.Contains("Building the image of service 'web' failed", failed.Errors, StringComparison.Ordinal);
        Assert.Empty(await Server.Cluster.GetRunningAsync(_stack, Ct));
    }

    [Fact]
    public async Task Each_key_of_a_build_shows_in_the_image_that_runs()
    {
        await WriteAsync(
            "app/prod.Dockerfile",
            "FROM busybox:1.36 AS base\nARG WORD\nENV WORD=$WORD\nFROM base AS prod\nCOPY page /page\nFROM base AS test\nRUN false\n"
        );
        await WriteAsync(
            "compose.yaml",
            $$"""
            x-more: &more {command: [sleep, "3600"], stop_signal: SIGKILL}
            services:
              staged:
                <<: *more
                build:
                  context: app
                  dockerfile: prod.Dockerfile
                  target: prod
                  args: {WORD: staged}
                  labels: {built-for: {{_stack}}}
                  tags: ["{{_stack}}:more"]
                  cache_from: ["{{_stack}}:before"]
                  no_cache: true
              inline:
                <<: *more
                image: {{_stack}}/named:2
                build:
                  context: app
                  labels: [built-for={{_stack}}]
                  dockerfile_inline: |
                    FROM busybox:1.36
                    COPY page /page
                    ENV WORD=inline
            """
        );

        (await DeployAsync("--build")).ExpectSuccess();

        var containers = (await Server.Cluster.GetRunningAsync(_stack, Ct)).ToDictionary(c => c.Slot, c => c.Id);
        Assert.Equal("one staged", await PageAsync(containers[$"{_stack}_staged.1"]));
        Assert.Equal("one inline", await PageAsync(containers[$"{_stack}_inline.1"]));
        foreach (var (service, tag) in new[] { ("staged", $"{_stack}:more"), ("inline", $"{_stack}/named:2") })
        {
            Assert.Equal(
                $"{await HostTool.RunAsync(Ct, "docker", "inspect", "-f", "{{.Image}}", containers[$"{_stack}_{service}.1"])} {_stack}",
                await HostTool.RunAsync(
                    Ct,
                    "docker",
                    "image",
                    "inspect",
                    "-f",
                    "{{.Id}} {{index .Config.Labels \"built-for\"}}",
                    tag
                )
            );
        }
    }

    [Fact]
    public async Task A_build_secret_works_with_BuildKit_and_otherwise_fails_with_the_Docker_error()
    {
        await WriteAsync("key", "s3cret");
        await WriteAsync(
            "compose.yaml",
            $$"""
            services:
              web:
                command: [sleep, "3600"]
                stop_signal: SIGKILL
                build:
                  context: app
                  labels: [built-for={{_stack}}]
                  secrets: [key]
                  dockerfile_inline: |
                    FROM busybox:1.36
                    RUN --mount=type=secret,id=key cat /run/secrets/key >/page
                    ENV WORD=told
            secrets: {key: {file: ./key} }
            """
        );
        var hasBuildKit = (await HostTool.TryRunAsync(Ct, "docker", "buildx", "version")).ExitCode == 0;

        var deployed = (await DeployAsync("--build")).Expect(hasBuildKit ? 0 : 1);

        if (hasBuildKit)
        {
            Assert.Equal(
                "s3cret told",
                await PageAsync(Assert.Single(await Server.Cluster.GetRunningAsync(_stack, Ct)).Id)
            );
            return;
        }

        Assert.Contains("buildx component is missing", deployed.Errors, StringComparison.Ordinal);
        Assert.Contains("Building the image of service 'web' failed", deployed.Errors, StringComparison.Ordinal);
        Assert.Empty(await Server.Cluster.GetRunningAsync(_stack, Ct));
    }

    private Task WriteComposeAsync(string? image) =>
        WriteAsync(
            "compose.yaml",
            $"""
            services:
              web:
                {(image is null ? "" : $"image: {image}")}
                command: [sleep, "3600"]
                stop_signal: SIGKILL
                build:
                  context: app
                  args: [WORD=ok]
                  labels: [built-for={_stack}]
            """
        );

    private async Task WriteAsync(string path, string text) =>
        await File.WriteAllTextAsync(Path.Combine(_project.FullName, path), text, Ct);

    private static async Task<string> PageAsync(string container) =>
        (await HostTool.RunAsync(Ct, "docker", "exec", container, "sh", "-c", "echo $(cat /page) $WORD")).Trim();

    private Task<CommandOutcome> DeployAsync(params string[] options) =>
        RunAsync(["deploy", _stack, "-f", Path.Combine(_project.FullName, "compose.yaml"), "--yes", .. options]);

    private Task<CommandOutcome> RunAsync(params string[] args) =>
        new GantryCommand(Server.Folder).RunAsync(
            CancellationToken.None,
            [.. args, "--host", $"unix://{Server.SocketPath}"]
        );
}
