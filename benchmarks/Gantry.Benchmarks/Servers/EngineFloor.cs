using Gantry.Compose;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Benchmarks.Servers;

/// <summary>
/// The same calls that a worker makes, sent straight to the engine: one network, then create and start, four at a time.
/// The bodies are made by the worker's own code from the file that is deployed.
/// </summary>
internal sealed class EngineFloor(DockerEngine engine, TimeProvider time, string image = Sleeper.Image)
{
    public const int AtOnce = 4;

    // Outside the ranges that a server assigns to its networks.
    private const string Subnet = "10.197.3.0/24";
    private const string Gateway = "10.197.3.1";

    private readonly string _cluster = $"bench-{IdGenerator.CreateSecure().CreateClusterId()}";
    private readonly IdGenerator _ids = IdGenerator.CreateSecure();

    /// <returns>From before the first call to the engine's last start event.</returns>
    public async Task<TimeSpan> RunAsync(string stack, int replicas, CancellationToken ct)
    {
        await using var events = StartEvents.Listen(engine, $"{GantryObjectLabels.Cluster}={_cluster}", replicas, time);
        using var semaphore = new SemaphoreSlim(AtOnce);
        var spec = Read(stack, replicas);
        var begin = time.GetTimestamp();
        var created = await engine.Networks.CreateAsync(
            NetworkCreateRequestMapper.ToRequest(
                new AssignedNetwork(spec.Networks.Single(), stack, Subnet, []),
                _cluster,
                Subnet
            ),
            ct
        );
        var service = spec.Services.Single();
        var containers = await Task.WhenAll(
            Enumerable.Range(1, replicas).Select(slot => StartAsync(CreateTask(stack, slot, service), semaphore, ct))
        );
        var last = await events.LastAsync(ct);

        await Task.WhenAll(containers.Select(id => RemoveAsync(id, semaphore, ct)));
        await engine.Networks.RemoveAsync(created, ct);
        return time.GetElapsedTime(begin, last);
    }

    /// <summary>Replaces running containers a few at a time: each is stopped once its successor is created.</summary>
    /// <returns>From before the first call to the engine's last start event.</returns>
    public async Task<TimeSpan> ReplaceAsync(string stack, int replicas, int parallelism, CancellationToken ct)
    {
        using var semaphore = new SemaphoreSlim(AtOnce);
        var spec = Read(stack, replicas);
        var created = await engine.Networks.CreateAsync(
            NetworkCreateRequestMapper.ToRequest(
                new AssignedNetwork(spec.Networks.Single(), stack, Subnet, []),
                _cluster,
                Subnet
            ),
            ct
        );
        var service = spec.Services.Single();
        var old = await Task.WhenAll(
            Enumerable.Range(1, replicas).Select(slot => StartAsync(CreateTask(stack, slot, service), semaphore, ct))
        );

        await using var events = StartEvents.Listen(engine, $"{GantryObjectLabels.Cluster}={_cluster}", replicas, time);
        var begin = time.GetTimestamp();
        List<string> all = [.. old];
        foreach (var group in old.Index().Chunk(parallelism))
            all.AddRange(
                await Task.WhenAll(
                    group.Select(o =>
                        StartAsync(CreateTask(stack, o.Index + 1, service), semaphore, ct, instead: o.Item)
                    )
                )
            );
        var last = await events.LastAsync(ct);

        await Task.WhenAll(all.Select(id => RemoveAsync(id, semaphore, ct)));
        await engine.Networks.RemoveAsync(created, ct);
        return time.GetElapsedTime(begin, last);
    }

    private async Task<string> StartAsync(
        AssignedTask task,
        SemaphoreSlim semaphore,
        CancellationToken ct,
        string? instead = null
    )
    {
        await semaphore.WaitAsync(ct);
        try
        {
            var body = ContainerCreateRequestBuilder.Build(task, _cluster, task.Image, [Gateway]);
            var created = await engine.Containers.CreateAsync(task.ContainerName, body, platform: null, ct);
            if (instead is not null)
                await engine.Containers.StopAsync(instead, TimeSpan.FromSeconds(10), ct);
            await engine.Containers.StartAsync(created.Id, ct);
            return created.Id;
        }
        finally
        {
            semaphore.Release();
        }
    }

    private async Task RemoveAsync(string container, SemaphoreSlim semaphore, CancellationToken ct)
    {
        await semaphore.WaitAsync(ct);
        try
        {
            await engine.Containers.RemoveAsync(container, force: true, volumes: true, ct);
        }
        finally
        {
            semaphore.Release();
        }
    }

    private AssignedTask CreateTask(string stack, int slot, ServiceSpec service) =>
        new(
            _ids.CreateTaskId(),
            stack,
            service.Name,
            _ids.CreateServiceId(),
            slot,
            1,
            new string('0', 64),
            service.Container.Image,
            service.Container,
            DesiredTaskState.Running,
            TaskState.Assigned
        );

    private StackSpec Read(string stack, int replicas)
    {
        var bundle = new Bundle(
            [new BundleFile("compose.yaml", Sleeper.Compose(replicas, image))],
            [],
            new Dictionary<string, string>(),
            []
        );
        return ComposeReader.Read(stack, bundle) is ComposeReadResult.ValidStack accepted
            ? accepted.Stack
            : throw new InvalidOperationException("The benchmark's own compose file is refused.");
    }
}
