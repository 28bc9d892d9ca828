using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Data;

[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Smoke)]
[Trait(Tier.Name, Tier.EveryEngine)]
public sealed class DatabaseMoveTests(SharedCluster shared) : IAsyncDisposable
{
    private const string Compose = $$$"""
        services:
          db:
            image: {{{ShopImages.Postgres}}}
            environment: {POSTGRES_PASSWORD: secret}
            volumes: [data:/var/lib/postgresql/data]
            stop_grace_period: 1m
            healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres], interval: 2s, start_period: 2m}
            deploy: {placement: {constraints: [node.role == worker]}}
        volumes:
          data:
        """;

    private readonly string _stack = RandomStack.CreateName("move");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private LabCluster Cluster => shared.Cluster;

    public ValueTask DisposeAsync() => shared.RemoveStackAsync(_stack);

    [Fact]
    public async Task PostgreSQL_keeps_its_rows_when_its_volume_moves_to_another_node()
    {
        var workers = Cluster.Workers.Select(worker => worker.Machine).ToList();
        await ShopImages.LoadAsync([ShopImages.Postgres], workers, Ct);
        await Cluster.Server.DeployAndWaitAsync(_stack, Compose, Ct);

        // An unlogged table survives only if the copy has all that PostgreSQL writes while it stops.
        await QueryAsync("create unlogged table orders as select generate_series(1, 1000) as id");
        var target = workers.Single(machine => !HasDatabase(machine));

        (await Cluster.RunGantryAsync(Ct, "volume", "move", $"{_stack}_data", "--to", target.Name)).ExpectSuccess();

        await Eventually.HoldsAsync(
            async ct => HasDatabase(target) && await Cluster.Server.IsInServiceAsync(_stack, ct),
            Eventually.WaitTimeout,
            () => Cluster.FormatDiagnosticsAsync($"the database is ready on {target.Name}"),
            Ct
        );
        Assert.Single(workers, HasDatabase);
        Assert.Equal("1000|500500", await QueryAsync("select count(*), sum(id) from orders"));
    }

    private bool HasDatabase(LabMachine machine) => machine.Engine.Running().Any(c => c.Stack == _stack);

    private async Task<string> QueryAsync(string sql)
    {
        var outcome = await Cluster.RunGantryAsync(Ct, "exec", $"{_stack}_db", "psql", "-U", "postgres", "-Atc", sql);
        return outcome.ExpectSuccess().Output.Trim();
    }
}
