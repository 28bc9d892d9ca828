using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Gantry.Model.Ids;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.Wire;

namespace Gantry.UnitTests.Worker.Session;

/// <summary>A fake manager that sends scripted messages and records those that it receives.</summary>
internal sealed class ScriptedLink : IManagerClient
{
    private readonly Lock _lock = new();
    private readonly List<TaskStatusReport> _reports = [];
    private Channel<ManagerToWorkerMessage> _down = Channel.CreateUnbounded<ManagerToWorkerMessage>();
    private int _hellos;
    private int _heartbeats;

    public int Hellos => Volatile.Read(ref _hellos);

    public int Heartbeats => Volatile.Read(ref _heartbeats);

    /// <summary>If set, every call fails with this message.</summary>
    public string? Problem
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Called with each report before it is acknowledged; may throw.</summary>
    public Func<TaskStatusReport, Task> Storing { get; set; } = _ => Task.CompletedTask;

    public long Term { get; set; } = 1;

    /// <summary>The interval returned in each heartbeat response.</summary>
    public TimeSpan? HeartbeatEvery { get; set; }

    /// <summary>The hello message of the latest session.</summary>
    public WorkerHello? Hello { get; private set; }

    /// <summary>The latest node report.</summary>
    public NodeReport? Node { get; private set; }

    public List<TaskStatusReport> Reports
    {
        get
        {
            lock (_lock)
                return [.. _reports];
        }
    }

    public void Send(ManagerToWorkerMessage message) => _down.Writer.TryWrite(message);

    /// <summary>Breaks the connection: receiving fails, and the next session gets a new channel.</summary>
    public void Break(string reason)
    {
        var broken = _down;
        _down = Channel.CreateUnbounded<ManagerToWorkerMessage>();
        broken.Writer.TryComplete(new WorkerConnectionException(reason));
    }

    public Task<WorkerHelloResponse> RegisterAsync(WorkerHello hello, CancellationToken ct)
    {
        Interlocked.Increment(ref _hellos);
        ThrowIfDown();
        Hello = hello;
        return Task.FromResult(new WorkerHelloResponse(1, WorkerNode.Cluster, hello.Hostname, Term));
    }

    public async IAsyncEnumerable<ManagerToWorkerMessage> ReceiveAsync(
        NodeId node,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        await foreach (var message in _down.Reader.ReadAllAsync(ct))
            yield return message;
    }

    public async Task ReportAsync(TaskStatusReport report, CancellationToken ct)
    {
        ThrowIfDown();
        await Storing(report);
        lock (_lock)
            _reports.Add(report);
    }

    public Task<HeartbeatResponse> SendHeartbeatAsync(NodeId node, Heartbeat heartbeat, CancellationToken ct)
    {
        ThrowIfDown();
        var response = new HeartbeatResponse { HeartbeatEvery = HeartbeatEvery };
        Interlocked.Increment(ref _heartbeats);
        return Task.FromResult(response);
    }

    public Task ReportAsync(NodeReport report, CancellationToken ct)
    {
        ThrowIfDown();
        Node = report;
        return Task.CompletedTask;
    }

    public Task<RegistryLogin?> GetRegistryLoginAsync(
        NodeId node,
        string registryHost,
        string? stack,
        CancellationToken ct
    ) => Task.FromResult<RegistryLogin?>(null);

    public Task<IReadOnlyList<ServiceNetworkEndpoints>> ListServiceAddressesAsync(NodeId node, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<ServiceNetworkEndpoints>>([]);

    public Task<SecretValue?> GetSecretAsync(
        NodeId node,
        SecretKind kind,
        string name,
        int version,
        CancellationToken ct
    ) => Task.FromResult<SecretValue?>(null);

    public Task<Stream> OpenStreamAsync(NodeId node, string streamId, CancellationToken ct) =>
        throw new WorkerConnectionException("No streams here.");

    public Task<Stream> OpenImageStreamAsync(NodeId node, CancellationToken ct) =>
        throw new WorkerConnectionException("No images here.");

    private void ThrowIfDown()
    {
        if (Problem is { } problem)
            throw new WorkerConnectionException(problem);
    }
}
