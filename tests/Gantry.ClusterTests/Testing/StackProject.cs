using Gantry.Worker.Docker;

namespace Gantry.ClusterTests.Testing;

/// <summary>A folder with a compose file that the built CLI deploys under a unique stack name.</summary>
internal sealed class StackProject(ServerProcess server, string description) : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = HostNamespace.CreateClientFolder();

    public string Name { get; } = RandomStack.CreateName(description);

    public async Task<CommandOutcome> DeployAsync(string compose, params string[] options)
    {
        await File.WriteAllTextAsync(
            Path.Combine(_folder.FullName, "compose.yaml"),
            compose,
            TestContext.Current.CancellationToken
        );
        return await RunAsync(["deploy", Name, "--yes", .. options]);
    }

    public Task<CommandOutcome> RunAsync(params string[] args) =>
        new GantryCommand(_folder.FullName).RunAsync(
            CancellationToken.None,
            ["--host", $"unix://{server.SocketPath}", .. args]
        );

    /// <returns>What runs, by slot: <c>1 v2</c> is the first task of a service, with <c>VERSION=v2</c>.</returns>
    public async Task<IReadOnlyList<string>> GetRunningAsync(CancellationToken ct) =>
        [.. (await GetContainersAsync(ct)).Where(c => c.IsRunning).Select(c => $"{c.Slot} {c.Version}")];

    /// <returns>Lists the containers, including exited ones, ordered by slot and start time.</returns>
    public async Task<IReadOnlyList<VersionContainer>> GetContainersAsync(CancellationToken ct)
    {
        var found = new List<VersionContainer>();
        foreach (var container in (await server.Cluster.GetContainersAsync(ct)).Where(c => c.Stack == Name))
        {
            try
            {
                var details = await server.Cluster.InspectAsync(container.Id, ct);
                var version = details.Config.Env?.FirstOrDefault(e =>
                    e.StartsWith("VERSION=", StringComparison.Ordinal)
                );
                found.Add(
                    new VersionContainer(
                        container.Id,
                        container.Slot[(container.Slot.LastIndexOf('.') + 1)..],
                        version?["VERSION=".Length..] ?? "",
                        details.State.StartedAt,
                        details.State.FinishedAt,
                        details.State.Running
                    )
                );
            }
            catch (EngineException ex) when (ex.IsNotFound)
            {
                // Removed since the list was made.
            }
        }

        return [.. found.OrderBy(c => c.Slot, StringComparer.Ordinal).ThenBy(c => c.StartedAt)];
    }

    public async ValueTask DisposeAsync()
    {
        await RunAsync("stack", "rm", Name, "--yes");
        _folder.Delete(recursive: true);
    }
}

/// <param name="EndedAt">The default date (year 1) while the container runs.</param>
internal sealed record VersionContainer(
    string Id,
    string Slot,
    string Version,
    DateTimeOffset StartedAt,
    DateTimeOffset EndedAt,
    bool IsRunning
);
