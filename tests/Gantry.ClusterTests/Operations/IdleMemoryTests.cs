using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;

namespace Gantry.ClusterTests.Operations;

/// <summary>Memory that a server has needed once is there for containers again.</summary>
public sealed class IdleMemoryTests(LocalEngine engine)
{
    [Fact]
    public async Task A_quiet_server_gives_back_most_of_what_a_burst_of_work_took()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.Named("burst");
        await using var server = await ServerProcess.StartAsync(engine, ct);

        // The API answers while the rest of the server is still starting, and what that takes is no part of the burst.
        await server.UntilItsNodeIsReadyAsync(ct);
        var before = server.OwnMemory;

        await server.Api.DeployAsync(stack, "services: {one: {image: 'busybox:1.36', deploy: {replicas: 5000, placement: {constraints: [node.labels.nowhere == yes]}}}}", ct);
        await server.UntilAsync(async token => (await server.Api.TextAsync("/v1/tasks", token)).Contains($"{stack}_one.5000", StringComparison.Ordinal), Eventually.Patience, "all tasks are there", ct);
        var taken = server.OwnMemory - before;
        await UntilKeepsAsync(0.9);

        // What was in use then is free now, although the server has not grown since.
        (await new GantryCommand(server.Folder).RunAsync(ct, "stack", "rm", stack, "--yes", "--host", $"unix://{server.SocketPath}")).Expect(0);
        await UntilKeepsAsync(0.33);

        Task UntilKeepsAsync(double share) => Eventually.HoldsAsync(
            _ => Task.FromResult(server.OwnMemory - before < taken * share), Eventually.Patience, () => Task.FromResult($"it keeps less than {share} of {taken:N0} bytes beyond {before:N0}, and not {server.OwnMemory - before:N0}"), ct);
    }
}
