using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Clients;

/// <summary>A dedicated server that runs stories, on pipes or on a terminal.</summary>
internal sealed partial class Stage(ServerProcess server, bool hasTerminal) : IAsyncDisposable
{
    // All ids that a command may show. Events remember those of what was removed.
    private static readonly ApiRequest[] ListsWithIds =
    [
        NodeApi.List,
        ServiceApi.List,
        TaskApi.List.WithQuery("all", true),
        DeploymentApi.List,
        EventApi.List.WithQuery("limit", 500),
    ];

    public static async Task<Stage> OpenAsync(LocalEngine engine, bool hasTerminal, CancellationToken ct)
    {
        var server = await ServerProcess.StartAsync(engine, ct);
        await server.WaitForLocalNodeAsync(ct);
        return new Stage(server, hasTerminal);
    }

    /// <summary>Runs a story, and leaves the server without stacks or volumes.</summary>
    public async Task<IReadOnlyList<Said>> PlayAsync(Story story, CancellationToken ct)
    {
        var home = Directory.CreateDirectory(Path.Combine(server.Folder, RandomStack.CreateName("home")));
        CopySamples(home.FullName);
        var client = new Client(server, home.FullName);

        // The node's busybox stands for an image of a registry. A client with that engine would see that it is in none.
        client.Variables["DOCKER_HOST"] = $"unix://{home.FullName}/no-docker.sock";
        var clock = new SteadyText();
        await NameWhatVariesAsync(clock, client, ct);
        var stacks = story.Stacks.ToDictionary(s => s, RandomStack.CreateName);
        foreach (var (name, real) in stacks)
            clock.Rename(real, name);

        var answers = new List<Said>();
        try
        {
            foreach (var step in story.Steps)
            {
                if (step.Kind == StoryStepKind.Write)
                    await WriteAsync(Path.Combine(home.FullName, step.Text), step.Body, ct);
                else if (step.Kind == StoryStepKind.Command)
                    answers.Add(await AnswerAsync(client, clock, WithNames(step.Text, stacks), ct));
            }
        }
        finally
        {
            foreach (var left in (await server.Api.GetStacksAsync(ct)).Items)
                await server.Api.TryRemoveAsync(left.Name, ct);
            await server.WaitUntilAsync(
                async token => (await server.Api.GetStacksAsync(token)).Items.Count == 0,
                Eventually.WaitTimeout,
                "all stacks are gone",
                ct
            );
            await client.OnPipesAsync("gantry volume prune --yes", ct);
        }

        return answers;
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    private async Task<Said> AnswerAsync(Client client, SteadyText clock, string line, CancellationToken ct)
    {
        var reported = hasTerminal ? await client.OnTerminalAsync(line, ct) : await client.OnPipesAsync(line, ct);
        foreach (var list in ListsWithIds)
            clock.KnowIds(QuotedId().Matches(await server.Api.GetTextAsync(list, ct)).Select(m => m.Groups[1].Value));
        return reported with { Out = clock.Normalize(reported.Out), Error = clock.Normalize(reported.Error) };
    }

    private async Task NameWhatVariesAsync(SteadyText clock, Client client, CancellationToken ct)
    {
        var port = Ports.FindFree().ToString(CultureInfo.InvariantCulture);
        client.Variables["HELLO_PORT"] = port;
        clock.Rename($":{port}", ":8080");
        clock.Rename($"{port}->", "8080->");
        clock.Rename($":{server.Https.Port}", ":4000");
        clock.Rename(server.SocketPath, "/run/gantry/gantry.sock");
        clock.Rename(server.ConfigPath, "~/.config/gantry/config.yaml");
        clock.Rename(client.Home, "~");
        var system = await server.Api.GetStatusAsync(ct);
        clock.Rename(system.EngineVersion, "28.0.1");
        clock.Rename(system.Version, "1.0.0");
    }

    // Copies the samples, because stories may edit them.
    private static void CopySamples(string home)
    {
        var samples = Path.Combine(RepositoryRoot(), "samples");
        foreach (var file in Directory.EnumerateFiles(samples, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(home, "samples", Path.GetRelativePath(samples, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    private static string RepositoryRoot([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "..");

    private static string WithNames(string line, Dictionary<string, string> stacks) =>
        stacks.Aggregate(line, (text, stack) =>
            Regex.Replace(text, $@"(?<![\w-]){Regex.Escape(stack.Key)}(?![a-z0-9/-])", stack.Value)
        );

    private static async Task WriteAsync(string path, string text, CancellationToken ct)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        await File.WriteAllTextAsync(path, text, ct);
    }

    [GeneratedRegex(@"""([a-z2-7]{16})""")]
    private static partial Regex QuotedId();
}
