using System.Globalization;
using System.Text.Json;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Compose;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Store;
using Gantry.Store.Sqlite;
using Gantry.Store.Tables;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Compose;
using Gantry.Worker.ContainerLogs;

namespace Gantry.SystemTests.Compose;

/// <summary>
/// Tests that unmodified third-party stacks deploy, become healthy in dependency order, and are removed completely.
/// </summary>
public sealed class WellKnownStacksTests(LabHost host) : IClassFixture<LabHost>
{
    private static readonly string[] AllPaths =
    [
        "n8n-io/n8n-hosting/docker-compose/withPostgresAndWorker/docker-compose.yml",
        "fastapi/full-stack-fastapi-template/compose.yml",
        "Dokploy/templates/blueprints/authelia/docker-compose.yml",
        "invoiceninja/dockerfiles/debian/docker-compose.yml",
        "grafana/intro-to-mltp/docker-compose.yml",
        "Dokploy/templates/blueprints/dify/docker-compose.yml",
        "Dokploy/templates/blueprints/discourse/docker-compose.yml",
        "Dokploy/templates/blueprints/hoppscotch/docker-compose.yml",
        "Dokploy/templates/blueprints/plane/docker-compose.yml",
        "Dokploy/templates/blueprints/taiga/docker-compose.yml",
    ];

    public static TheoryData<string> Paths => [.. LongRun.IsEnabled ? AllPaths : AllPaths[..3]];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Paths))]
    public async Task A_stack_is_deployed_in_its_order_and_removed_without_a_trace(string path)
    {
        var corpus = CorpusRoot.Find();
        Assert.SkipWhen(corpus is null, "The corpus is not here: set GANTRY_CORPUS.");
        using var project = CorpusProject.Create(corpus, path);
        var stack = await ReadAsync(project);
        await StandIns.MakeAsync(host.Engine, stack, Ct);

        // The corpus has few of the files that its projects mount.
        foreach (var mount in stack.Services.SelectMany(service => service.Container.Mounts))
        {
            if (mount is { ProjectPath: not null, ReadOnly: true } && !Path.Exists(mount.Source))
                Directory.CreateDirectory(mount.Source!);
        }

        var before = await GetTracesAsync();

        (
            await RunGantryAsync(
                "deploy",
                stack.Name,
                "-f",
                project.File,
                "--yes",
                "--allow-outside",
                "--resolve-image",
                "never",
                "--timeout",
                "5m",
                "--env-file",
                project.EnvFile
            )
        ).ExpectSuccess();

        foreach (var service in stack.Services)
            await AssertOrderAsync(stack, service);
        var during = await GetTracesAsync();
        Assert.All(["containers", "networks", "rules", "mounts", "lists", "records"], kind =>
            Assert.NotEqual(before[kind], during[kind])
        );
        var removal = (await RunGantryAsync("stack", "rm", stack.Name, "--volumes", "--yes")).ExpectSuccess();
        if (removal.Errors.Split("gantry volume rm ") is [_, var kept])
            (await RunGantryAsync(["volume", "rm", "--yes", .. kept.Split('\n')[0].Split(' ')])).ExpectSuccess();
        await Eventually.HoldsAsync(
            async _ => DescribeChanges(before, await GetTracesAsync()).Length == 0,
            Eventually.WaitTimeout,
            async () => $"all is as before. {DescribeChanges(before, await GetTracesAsync())}",
            Ct
        );
    }

    private async Task<StackSpec> ReadAsync(CorpusProject project)
    {
        var name = RandomStack.CreateName("known");
        var config = (await RunGantryAsync("stack", "config", "-f", project.File, name, "--env-file", project.EnvFile))
            .ExpectSuccess()
            .Output;
        var bundle = new Bundle([new BundleFile("compose.yaml", config)], [], new Dictionary<string, string>(), [])
        {
            ProjectDirectory = project.Folder,
        };
        return Assert.IsType<ComposeReadResult.ValidStack>(ComposeReader.Read(name, bundle)).Stack;
    }

    // Checks the dependency order, using the times at which each container started, first passed its check, and exited.
    private async Task AssertOrderAsync(StackSpec stack, ServiceSpec service)
    {
        var own = await InspectAsync(stack.Name, service.Name);
        var started = own.Min(c => Time(c, "StartedAt"));
        foreach (var dependency in service.DependsOn.Where(d => stack.Services.Any(s => s.Name == d.Service)))
        {
            foreach (var other in await InspectAsync(stack.Name, dependency.Service))
            {
                var met = await FindMetAtAsync(dependency.Condition, other);
                Assert.True(
                    met <= started,
                    $"{service.Name} started at {started:O}, before {dependency.Service} was {dependency.Condition} at {met:O}."
                );
            }
        }

        if (service.Container.HealthCheck is { Test: not (["NONE"] or []) })
            await Assert.AllAsync(own, async c => Assert.NotNull(await FindMetAtAsync(DependencyCondition.Healthy, c)));
    }

    /// <returns>Null if the container has not met the condition.</returns>
    private async Task<DateTimeOffset?> FindMetAtAsync(DependencyCondition condition, JsonElement container)
    {
        if (condition is DependencyCondition.CompletedSuccessfully)
            return Time(container, "FinishedAt");

        // A real image may bring a check that the file does not name; its stand-in has none.
        if (
            condition is not DependencyCondition.Healthy
            || !container.GetProperty("State").TryGetProperty("Health", out var health)
        )
            return Time(container, "StartedAt");

        // The worker runs the check before the engine does, so the engine's log lacks the first pass.
        const string ReadTime = $"busybox stat -c %y {StandIns.CheckedFile} 2>/dev/null; true";
        if (
            await RunDockerAsync("exec", container.GetProperty("Id").GetString()!, "sh", "-c", ReadTime) is
            { Length: > 0 } passed
        )
            return DateTimeOffset.Parse(passed, CultureInfo.InvariantCulture);

        // The check uses only programs of busybox.
        return health.GetProperty("Status").GetString() == "healthy" ? Time(container, "StartedAt") : null;
    }

    private async Task<IReadOnlyList<JsonElement>> InspectAsync(string stack, string service)
    {
        var ids = await RunDockerAsync(
            "ps",
            "-aq",
            "--filter",
            $"label=dev.gantry.stack={stack}",
            "--filter",
            $"label=dev.gantry.service={service}"
        );
        Assert.NotEqual("", ids);
        using var states = JsonDocument.Parse(await RunDockerAsync(["inspect", .. ids.Split('\n')]));
        return [.. states.RootElement.EnumerateArray().Select(c => c.Clone())];
    }

    private static DateTimeOffset Time(JsonElement container, string member) =>
        DateTimeOffset.Parse(
            container.GetProperty("State").GetProperty(member).GetString()!,
            CultureInfo.InvariantCulture
        );

    // Collects leftovers on the engine, in the kernel and in Gantry's data, which may keep only history. That includes
    // the logs of removed containers, until they expire.
    private async Task<Dictionary<string, string>> GetTracesAsync()
    {
        string[] places = [host.Engine.Folder, host.Server.Folder];
        var mounts = (await File.ReadAllLinesAsync(host.Engine.MountsPath, Ct))
            .Select(l => l.Split(' ')[1])
            .Where(m => places.Any(p => m.StartsWith(p, StringComparison.Ordinal)));

        // Engine 28 creates this chain for its first container, and leaves it empty after the last.
        const string EmptyRawTable =
            "table ip raw {\n\tchain PREROUTING {\n\t\ttype filter hook prerouting priority raw; policy accept;\n\t}\n}";
        var rules = await host.Network.RunAsync(Ct, "nft", "-s", "list", "ruleset");
        return new()
        {
            ["containers"] = await RunDockerAsync("ps", "-aq", "--no-trunc"),
            ["networks"] = await RunDockerAsync("network", "ls", "-q", "--no-trunc"),
            ["volumes"] = await RunDockerAsync("volume", "ls", "-q"),
            ["rules"] = rules.Replace(EmptyRawTable, "", StringComparison.Ordinal).Trim(),
            ["interfaces"] = await host.Network.RunAsync(Ct, "ip", "-brief", "link"),
            ["mounts"] = string.Join('\n', mounts.Order(StringComparer.Ordinal)),
            ["lists"] = await ListsAsync(),
            ["records"] = Records(),
            ["files"] = string.Join(
                '\n',
                Directory
                    .EnumerateFiles(host.Server.DataDirectory, "*", SearchOption.AllDirectories)
                    .Where(f => Path.GetExtension(f) is not (".log" or ".sealed" or KeptLog.Extension))
                    // Images stay for a day after their last use, and so does their list.
                    .Where(f => Path.GetFileName(f) != "images.json")
                    .Order(StringComparer.Ordinal)
            ),
        };
    }

    private static string DescribeChanges(Dictionary<string, string> before, Dictionary<string, string> current) =>
        string.Join(
            '\n',
            before
                .Where(b => current[b.Key] != b.Value)
                .Select(b => $"--- {b.Key} were\n{b.Value}\n--- and are\n{current[b.Key]}")
        );

    private async Task<string> ListsAsync()
    {
        var lists = new List<string>();
        foreach (
            var list in (ApiRequest[])[StackApi.List, ServiceApi.List, TaskApi.List, NetworkApi.List, VolumeApi.List]
        )
        {
            using var listed = JsonDocument.Parse(await host.Server.Api.GetTextAsync(list, Ct));
            lists.Add($"{listed.RootElement.GetProperty("items").GetArrayLength()} {Path.GetFileName(list.Path)}");
        }

        return string.Join('\n', lists);
    }

    private string Records()
    {
        SqliteLibraryLoader.EnsureLoaded();
        using var database = SqliteDatabase.Open(Path.Combine(host.Server.DataDirectory, "state.db"));
        var rows = database.Query("SELECT kind, count(*) FROM objects GROUP BY kind ORDER BY kind");
        var counts = new List<string>();

        // An idempotency key must outlive the removal that it records. IdempotencyStoreTests checks that it expires.
        StoredObjectKind[] history =
        [
            StoredObjectKind.Deployment,
            StoredObjectKind.EventSeal,
            ObjectTypeRegistry.GetDescriptor<IdempotencyRecord>().Kind,
        ];
        foreach (var row in rows)
        {
            if ((StoredObjectKind)row.GetInt64(0) is var kind && !history.Contains(kind))
                counts.Add($"{row.GetInt64(1)} {kind}");
        }

        return string.Join('\n', counts);
    }

    private Task<string> RunDockerAsync(params string[] args) => host.Engine.RunDockerAsync(Ct, args);

    private Task<CommandOutcome> RunGantryAsync(params string[] args) =>
        new GantryCommand(host.Server.Folder).RunAsync(Ct, [.. args, "--host", $"unix://{host.Server.SocketPath}"]);
}
