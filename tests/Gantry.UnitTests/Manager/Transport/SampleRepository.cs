using Gantry.Model.Sources;
using Gantry.Testing;

namespace Gantry.UnitTests.Manager.Transport;

/// <summary>A git repository with one commit, for the tests that call every route. It is served until the process ends.</summary>
internal sealed record SampleRepository(string Url, GitCommit Commit)
{
    /// <summary>Blocks, because a static table needs the URL.</summary>
    public static SampleRepository Start() => Task.Run(StartAsync).GetAwaiter().GetResult();

    private static async Task<SampleRepository> StartAsync()
    {
        var server = await GitServer.StartAsync();
        var commit = await server.CommitAsync("sample", [("compose.yaml", "services: {web: {image: web:3}}")]);
        return new(server.GetUrl(), new GitCommit(commit, "sample"));
    }
}
