using Gantry.Worker.Docker;

namespace Gantry.SystemTests.Testing;

/// <summary>A folder with a compose file that the built CLI deploys under a unique stack name.</summary>
internal sealed class StackProject(ServerProcess server, string description) : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = HostNamespace.CreateClientFolder();

    public string Name { get; } = RandomStack.CreateName(description);

    public async Task<CommandOutcome> DeployAsync(string compose)
    {
        await File.WriteAllTextAsync(
            Path.Combine(_folder.FullName, "compose.yaml"),
            compose,
            TestContext.Current.CancellationToken
        );
        return await RunAsync("deploy", Name, "--yes");
    }

    public Task<CommandOutcome> RunAsync(params string[] args) =>
        new GantryCommand(_folder.FullName).RunAsync(
            CancellationToken.None,
            ["--host", $"unix://{server.SocketPath}", .. args]
        );

    /// <returns>What runs, by slot: <c>1 v2</c> is the first task of a service, with <c>VERSION=v2</c>.</returns>
    public async Task<IReadOnlyList<string>> GetRunningAsync(CancellationToken ct)
    {
        var found = new List<string>();
        foreach (var container in await server.Cluster.GetRunningAsync(Name, ct))
        {
            try
            {
                var details = await server.Cluster.InspectAsync(container.Id, ct);
                var version = details.Config.Env?.FirstOrDefault(e =>
                    e.StartsWith("VERSION=", StringComparison.Ordinal)
                );
                var slot = container.Slot[(container.Slot.LastIndexOf('.') + 1)..];
                found.Add($"{slot} {version?["VERSION=".Length..]}");
            }
            catch (EngineException ex) when (ex.IsNotFound)
            {
                // Removed since the list was made.
            }
        }

        return [.. found.Order(StringComparer.Ordinal)];
    }

    public async ValueTask DisposeAsync()
    {
        await RunAsync("stack", "rm", Name, "--yes");
        _folder.Delete(recursive: true);
    }
}
