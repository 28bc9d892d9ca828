using System.Globalization;
using System.Runtime.CompilerServices;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Labs;

/// <summary><c>samples/shop</c> on the machines of a cluster, with customers who keep placing orders.</summary>
internal sealed class ShopCluster(LabCluster cluster) : IAsyncDisposable
{
    public const string Stack = "shop";
    public const string Volume = "shop_data";

    /// <summary>
    /// A node that was lost several times, and a task that was killed several times, wait for minutes.
    /// </summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(8);

    private static readonly (string Service, int Count)[] Replicas =
    [
        ("db", 1),
        ("cache", 1),
        ("app", 3),
        ("worker", 1),
        ("proxy", 2),
    ];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-shop-");
    private readonly List<OrderWriter> _writers = [];

    public LabCluster Cluster => cluster;

    /// <summary>What the compose file of the sample gets for the service <c>db</c>, as a YAML mapping.</summary>
    public string DatabaseSettings { private get; init; } = "{}";

    /// <summary>For files of the test, such as backups.</summary>
    public string Folder => _folder.FullName;

    /// <summary>The machine on which PostgreSQL runs.</summary>
    public LabMachine DatabaseMachine => cluster.Lab.Machines.Single(m => m.Engine.Running().Any(IsDatabase));

    /// <summary>How many orders have got no answer or an error.</summary>
    public int FailedOrders => _writers.Sum(writer => writer.Failures);

    /// <summary>Why the last order of each customer has failed.</summary>
    public string LastFailures => string.Join("; ", _writers.Select(w => w.LastFailure));

    public static bool IsDatabase(ClusterContainer container) => container.Slot == $"{Stack}_db.1";

    /// <summary>Deploys the sample as its README says, and starts a customer for the ingress of each worker.</summary>
    public async Task OpenAsync(CancellationToken ct)
    {
        await ShopImages.LoadAsync(ShopImages.All, cluster.Lab.Machines, ct);
        await RunAsync(ct, "secret", "set", "db-password", "--generate", "32");
        (await DeployAsync("1", ct)).ExpectSuccess();
        var authority = await RunAsync(ct, "certificate", "inspect", "internal-ca", "--pem");
        _writers.AddRange(
            cluster.Workers.Select(w => new OrderWriter(cluster.Lab.Switch.Neighbour, w.Machine, authority))
        );
        await WaitUntilServingAsync(ct);
    }

    /// <summary>Releases a version of the app: a number, <c>broken</c> or <c>unmigratable</c>.</summary>
    public async Task<CommandOutcome> DeployAsync(string version, CancellationToken ct)
    {
        // The app reads its version from this variable. An image for each version would take a minute to reach all
        // nodes.
        var path = Path.Combine(Folder, "version.yaml");
        var environment = $"{{environment: {{VERSION: '{version}'}}}}";
        await File.WriteAllTextAsync(
            path,
            $"services: {{db: {DatabaseSettings}, app: {environment}, worker: {environment}, report: {environment}}}",
            ct
        );
        return await cluster.RunGantryAsync(ct, "deploy", Stack, "-f", GetComposePath(), "-f", path, "--yes");
    }

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(CancellationToken ct, params string[] args)
    {
        var outcome = await cluster.RunGantryAsync(ct, args);
        if (outcome.ExitCode != 0)
            Assert.Fail(
                await cluster.FormatDiagnosticsAsync(
                    $"'gantry {string.Join(' ', args)}' succeeds, instead of: {outcome}"
                )
            );
        return outcome.Output;
    }

    /// <summary>Waits until all replicas run and every customer has placed new orders.</summary>
    public async Task WaitUntilServingAsync(CancellationToken ct)
    {
        await cluster.WaitUntilReadyAsync(Deadline, ct);
        await WaitAsync(HasAllReplicasAsync, () => "all replicas are in service", ct);
        await WaitForOrdersAsync(ct);
    }

    /// <summary>Waits until every customer has placed new orders. It needs no manager.</summary>
    public async Task WaitForOrdersAsync(CancellationToken ct)
    {
        // The first order may already have been in flight.
        var desired = _writers.ToDictionary(w => w, w => w.Acknowledged.Count + 3);
        await WaitAsync(
            _ => Task.FromResult(_writers.All(w => w.Acknowledged.Count >= desired[w])),
            () => $"orders succeed again, instead of: {LastFailures}",
            ct
        );
    }

    /// <summary>Waits with a deadline that only keeps the test from hanging.</summary>
    public Task WaitAsync(Func<CancellationToken, Task<bool>> condition, Func<string> claim, CancellationToken ct) =>
        Eventually.HoldsAsync(condition, Deadline, () => cluster.FormatDiagnosticsAsync(claim()), ct);

    /// <summary>Fails unless the database has every order that was acknowledged so far.</summary>
    /// <returns>The number of acknowledged orders.</returns>
    public async Task<int> AssertOrdersKeptAsync(CancellationToken ct)
    {
        var acknowledged = _writers.SelectMany(w => w.Acknowledged).ToList();
        var rows = await RunAsync(
            ct,
            "exec",
            "-u",
            "postgres",
            $"{Stack}_db",
            "psql",
            "-Atc",
            "select id from orders",
            "shop"
        );
        var stored = rows.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(id => int.Parse(id, CultureInfo.InvariantCulture));

        Assert.Empty(acknowledged.Except(stored));

        // A database on an older copy gives the numbers of the lost orders out again.
        Assert.Distinct(acknowledged);
        return acknowledged.Count;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var writer in _writers)
            await writer.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    // Checks both the store and the kernel, because the store learns of a killed container with a delay.
    private async Task<bool> HasAllReplicasAsync(CancellationToken ct)
    {
        var running = cluster.Running().Select(c => c.TaskId).ToHashSet();
        var tasks = await cluster.Server.Api.GetTasksAsync(Stack, all: false, ct);
        return Replicas.All(r =>
            tasks.Count(t => t.Service == r.Service && t.InService && running.Contains($"{t.Id}")) == r.Count
        );
    }

    public static string ComposePath => GetComposePath();

    private static string GetComposePath([CallerFilePath] string here = "") =>
        Path.GetFullPath(
            Path.Combine(Path.GetDirectoryName(here) ?? "", "..", "..", "..", "samples", "shop", "compose.yaml")
        );
}
