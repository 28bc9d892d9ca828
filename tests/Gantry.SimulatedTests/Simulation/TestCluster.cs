using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using Gantry.Backup.Archive;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Host.Streams;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Testing;
using Gantry.Testing.Cli;
using Gantry.Testing.Engine;
using Microsoft.Extensions.Logging;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>
/// A cluster in this process: the real command line, API, managers, sessions and workers, on simulated engines, a
/// simulated network and etcd, and virtual time. The time moves only while a test awaits one of these methods. Test
/// classes need <c>[Collection(nameof(InProcess))]</c>. See decision 0053.
/// </summary>
internal sealed partial class TestCluster : IAsyncDisposable
{
    private static readonly string[] Names = ["one", "two", "three", "four", "five", "six", "seven"];
    private static readonly TimeSpan WaitLimit = TimeSpan.FromMinutes(10);

    private readonly DirectoryInfo _folder;
    private readonly IncrementalAssignmentChecker _assignments = new();
    private readonly List<TestNode> _nodes = [];
    private readonly ConcurrentQueue<string> _log = [];
    private readonly ConcurrentQueue<Exception> _crashes = [];

    /// <summary>Creates a cluster without machines.</summary>
    /// <param name="folder">Holds their files; null for a random one.</param>
    public TestCluster(string? folder = null)
    {
        // In memory, as the files of secrets must be. Commits then do not wait for a disk either.
        _folder = Directory.CreateDirectory(folder ?? $"/dev/shm/gantry-{Path.GetRandomFileName()}");
        Etcd = new SimulatedEtcd(Time.Clock);
        Client = new CliRun(home: _folder.CreateSubdirectory("client").FullName)
        {
            Clock = new MachineClock(Time.Clock),
        };
    }

    /// <summary>Raised after each step of the clock, while nothing else runs. A handler can assert an invariant.</summary>
    public event Action? Stepped;

    /// <summary>Raised when a container has started or ended. A handler can do what its program would.</summary>
    public event Action<TestContainer>? StartedOrEnded;

    /// <summary>Each container as it was at its start and at its end, in the order of these events.</summary>
    public ConcurrentQueue<TestContainer> History { get; } = [];

    /// <summary>The seed of the IDs that the first machine creates. Each further machine has the next one.</summary>
    public int FirstSeed { get; init; }

    public VirtualTime Time { get; } = new();

    public SimulatedSwitch Network { get; } = new();

    public SimulatedEtcd Etcd { get; }

    /// <summary>The variables, the input and the working directory of commands.</summary>
    public CliRun Client { get; }

    public IReadOnlyList<TestNode> Nodes => _nodes;

    public TestNode this[string name] => _nodes.Single(node => node.Name == name);

    /// <summary>Starts nodes named <c>one</c>, <c>two</c> and so on. The first ones are the managers, and <c>one</c> leads.</summary>
    public static async Task<TestCluster> StartAsync(int nodes = 1, int managers = 1)
    {
        var cluster = new TestCluster();
        try
        {
            await cluster.AddMachine().StartAsync();
            while (cluster.Nodes.Count < nodes)
                await cluster.JoinAsync(cluster.AddMachine());
            if (managers > 1)
            {
                await cluster.RunAsync($"node promote {string.Join(' ', Names[1..managers])}");

                // Workers reconnect when the managers change.
                await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
            }

            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Adds an empty machine on which Gantry does not run yet.</summary>
    public TestNode AddMachine()
    {
        var name = Names[_nodes.Count];
        _nodes.Add(new TestNode(this, name, $"192.0.2.{_nodes.Count + 1}", $"{_folder}/{name}"));
        return _nodes[^1];
    }

    /// <summary>Starts a worker with a new join token.</summary>
    /// <param name="options">For <c>node token create</c>.</param>
    public async Task JoinAsync(TestNode node, string options = "")
    {
        Assert.True(
            EncodedJoinToken.TryParse((await RunAsync($"node token create -q {options}")).Out.Trim(), out var token)
        );
        node.Settings = node.Settings with { Join = new Uri(GetManager().Settings.ManagerAddress), JoinToken = token };
        await node.StartAsync();
    }

    /// <summary>Runs a command on the socket of a manager, and checks its exit code.</summary>
    /// <param name="command">The words after <c>gantry</c>. Single quotes keep words together.</param>
    /// <param name="on">Null for the first manager that runs.</param>
    public async Task<CliResult> RunAsync(string command, int exitCode = ExitCode.Ok, TestNode? on = null)
    {
        var result = await TryRunAsync(command, on);
        Assert.True(
            result.ExitCode == exitCode,
            $"'gantry {command}' exited with {result.ExitCode} instead of {exitCode}:\n{result.Out}{result.Error}"
        );
        return result;
    }

    /// <summary>Like <see cref="RunAsync"/>, but accepts any exit code.</summary>
    public async Task<CliResult> TryRunAsync(string command, TestNode? on = null)
    {
        Log("client", LogLevel.Information, $"gantry {command}", null);
        Client["GANTRY_HOST"] = $"unix://{(on ?? GetManager()).Settings.SocketPath}";
        var running = Client.RunAsync([.. WordRegex().Matches(command).Select(word => word.Value.Trim('\''))]);
        await AdvanceUntilAsync(() => running.IsCompleted, $"the end of 'gantry {command}'");
        var result = await running;
        if (result.ExitCode != ExitCode.Ok)
            Log("client", LogLevel.Information, result.Error, null);
        return result;
    }

    /// <summary>Sends a request that no command sends, as the administrator.</summary>
    public async Task<T> CallAsync<T>(ApiRequest<T> request, TestNode? on = null)
    {
        var node = on ?? GetManager();
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = (_, ct) => SocketDialer.ConnectUnixAsync(node.Settings.SocketPath, ct),
        };
        using var http = new HttpClient(handler) { BaseAddress = new Uri("http://localhost") };
        var response = new GantryClient(http, node.Clock).CallAsync(request, TestContext.Current.CancellationToken);
        await AdvanceUntilAsync(() => response.IsCompleted);
        return await response;
    }

    /// <summary>Saves the text as <c>compose.yaml</c>, deploys it, and waits for the outcome.</summary>
    public Task<CliResult> DeployAsync(string stack, string compose, string options = "", int exitCode = ExitCode.Ok)
    {
        WriteFile("compose.yaml", compose);
        return RunAsync($"deploy {stack} --yes {options}", exitCode);
    }

    public async Task<ClusterArchive> BackUpAsync() =>
        await new BackupLocation(
            (await RunAsync("backup run")).Out.Trim(),
            endpoint: null,
            Client.CreateEnvironment(Stream.Null, Stream.Null)
        ).ReadClusterArchiveAsync(TestContext.Current.CancellationToken);

    public string GetClientPath(string name) => Path.Combine(Client.WorkingDirectory, name);

    /// <summary>Writes a file in the working directory of the client.</summary>
    public void WriteFile(string name, string text)
    {
        var file = new FileInfo(GetClientPath(name));
        file.Directory?.Create();
        File.WriteAllText(file.FullName, text);
    }

    /// <summary>Runs a command with <c>-o json</c>, and reads its output.</summary>
    public async Task<T> GetAsync<T>(string command, TestNode? on = null) =>
        JsonSerializer.Deserialize((await RunAsync($"{command} -o json", on: on)).Out, ApiJsonContext.Get<T>())!;

    /// <inheritdoc cref="GetAsync"/>
    public async Task<IReadOnlyList<T>> ListAsync<T>(string command) =>
        (await GetAsync<ListResponse<T>>(command)).Items;

    /// <summary>Returns what is wrong, each as <c>TYPE SUBJECT REASON</c>.</summary>
    public async Task<List<string>> ListConditionsAsync() =>
        [
            .. (await ListAsync<Condition>("conditions")).Select(condition =>
                $"{condition.Type} {condition.Subject} {condition.Reason}"
            ),
        ];

    /// <summary>Lets the time pass, with every heartbeat and every timer on the way.</summary>
    public Task AdvanceAsync(TimeSpan span) => StepUntilAsync(() => false, span);

    /// <summary>Lets the time pass until the condition holds. Fails the test after ten minutes of virtual time.</summary>
    public async Task AdvanceUntilAsync(
        Func<bool> condition,
        [CallerArgumentExpression(nameof(condition))] string text = ""
    ) => Assert.True(await StepUntilAsync(condition, WaitLimit), $"Timed out waiting for {text}.");

    /// <summary>
    /// Lets hours or days pass in one step, as if all machines had been suspended: each timer that was due fires once.
    /// </summary>
    public Task SkipAsync(TimeSpan span)
    {
        Time.Clock.Pause(span);
        return AdvanceAsync(TimeSpan.Zero);
    }

    /// <summary>Asks the engines, not Gantry.</summary>
    /// <param name="service">A full name, such as <c>shop_web</c>; null for all containers.</param>
    public List<TestContainer> RunningContainers(string? service = null) =>
        [
            .. from node in _nodes
            from details in node.Engine.ListContainers()
            let container = new TestContainer(node, details)
            where details.State.Running && (service is null || container.Service == service)
            select container,
        ];

    /// <summary>Returns the IDs of all running containers, to compare them before and after a fault.</summary>
    public List<string> ListContainerIds() => RunningContainers().ConvertAll(container => container.Id);

    /// <summary>Lets all nodes pull an image whose containers behave as their environment variables say.</summary>
    public void AddImage(string reference, Func<IReadOnlyDictionary<string, string>, SimulatedImage> behaviour) =>
        _nodes.ForEach(node => node.Engine.AddRemoteImage(reference, new SimulatedImage { ByEnvironment = behaviour }));

    /// <summary>Accepts the exceptions that nodes have logged so far, in a test that causes them.</summary>
    public void AcceptCrashes<T>()
    {
        Assert.NotEmpty(_crashes);
        while (_crashes.TryDequeue(out var crash))
            Assert.IsType<T>(crash);
    }

    public void Record(TestContainer container)
    {
        Log(container.Node.Name, LogLevel.Debug, $"{container.Details.Name} is {container.Details.State.Status}", null);
        History.Enqueue(container);
        StartedOrEnded?.Invoke(container);
    }

    public void Log(string source, LogLevel level, string message, Exception? exception)
    {
        _log.Enqueue($"{Time.Clock.GetUtcNow():dd HH:mm:ss.ff} {source, -6} {level}: {message} {exception}");
        if (level >= LogLevel.Error && exception is not null)
            _crashes.Enqueue(exception);
    }

    /// <summary>Adds the logs of all nodes to the test's output. Fails the test if a node has logged an unexpected exception.</summary>
    public async ValueTask DisposeAsync()
    {
        Stepped = null;
        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', _log));
        _nodes.ForEach(node => node.Kill());
        foreach (var node in _nodes)
            await node.DisposeAsync();
        _folder.Delete(recursive: true);
        Assert.Empty(_crashes);
    }

    private TestNode GetManager() => _nodes.First(node => node.IsRunningManager);

    private Task<bool> StepUntilAsync(Func<bool> isDone, TimeSpan limit) =>
        Time.AdvanceUntilAsync(
            () =>
            {
                if (_nodes.Select(node => node.State).LastOrDefault(state => state is not null) is { } state)
                    _assignments.Check(state);
                Stepped?.Invoke();
                return isDone();
            },
            limit
        );

    [GeneratedRegex(@"'[^']*'|\S+")]
    private static partial Regex WordRegex();
}
