using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Gantry.Client;
using Gantry.Manager.Audit;
using Gantry.Manager.Certificates;
using Gantry.Manager.Control;
using Gantry.Manager.Security;
using Gantry.Manager.State;
using Gantry.Manager.State.Sqlite;
using Gantry.Model.Files;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.Model.Wire;
using Gantry.Output;
using Gantry.Worker.Docker;
using Gantry.Worker.Ingress;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Roles;

/// <summary>Runs a server: store, manager, worker and API. Stopping it does not stop containers.</summary>
internal sealed partial class ServerRunner(ServerSettings settings, CliEnvironment environment)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>Maximum time for a shutdown. The service manager should not have to wait, and no container depends on it.</summary>
    private static readonly TimeSpan StopWithin = TimeSpan.FromMilliseconds(1500);

    public async Task<int> RunAsync(CancellationToken ct)
    {
        // Before anything is created: a second server started by mistake must not leave another data directory and context.
        ControlSocket.Prepare(settings.SocketPath);
        var time = TimeProvider.System;
        using var logs = ServerLoggerFactory.Create();
        NodeProcess.Prepare(logs);
        Directory.CreateDirectory(settings.DataDirectory, OwnerOnly);
        var keys = EncryptionKeyStore.In(settings.DataDirectory);
        await using var store = await OpenStoreAsync(time, logs, ct);
        var box = OpenBox(keys, store.Current);
        if (!box.IsLocked)
            await new RotateDataKeyOperation(store, box, time).FinishAsync(ct);
        if (new DecryptionCheck(box).FindProblem(store.Current) is { } problem)
            LogUndecryptable(logs.CreateLogger<ServerRunner>(), problem);
        var authority = ClusterCertificateAuthority.Open(keys, time.GetUtcNow());
        var token = AdminToken.Open(keys);
        RememberToken(token, authority);

        var steady = MonotonicClock.After(store.Current, time);
        var manager = new ManagerComponents(store, box, EventSealSigner.Open(keys), authority, () => [settings.ManagerAddress], IdGenerator.Secure(), settings.Acme, steady, logs);
        var clusterId = store.Current.Settings.ClusterId.ToString();
        var identity = new WorkerIdentity(LocalNodeIdResolver.In(settings.DataDirectory, store.Current), settings.Name, settings.Advertise);
        using var worker = new WorkerComponents(settings.Worker, identity, clusterId, new InProcessManagerClient(manager.Sessions), await WireGuardKey.LoadAsync(settings.DataDirectory, settings.MeshPort, ct), time, logs);
        await manager.Registration.AdmitOwnAsync(identity.Id, identity.Name, identity.Address, ct);
        await using var api = new ServerListeners(settings, manager, worker, box, keys, authority, token, steady, logs);
        await RunPartsAsync(manager, worker, api, new ServerComponentSupervisor(time, logs.CreateLogger<ServerComponentSupervisor>()), logs.CreateLogger<ServerRunner>(), ct);
        return ExitCode.Ok;
    }

    private async Task<StateStore> OpenStoreAsync(TimeProvider time, ILoggerFactory logs, CancellationToken ct)
    {
        try
        {
            return await StateStore.OpenAsync(new SqliteBackend(settings.StorePath), time, logs.CreateLogger<StateStore>(), ct);
        }
        catch (StoreOpenException refused)
        {
            throw new CliException(ExitCode.StoreRefused, refused.Message);
        }
    }

    // The store has not been written to yet: with the wrong keys it stays as it is.
    private DataKeyCipher OpenBox(EncryptionKeyStore keys, Snapshot state)
    {
        try
        {
            if (keys.HasPassphrase && settings.SecretsPassphrase is null)
                return DataKeyCipher.Locked();
            var box = keys.HasPassphrase ? keys.FindBox(settings.SecretsPassphrase!) ?? throw new CryptographicException("The passphrase in --secrets-passphrase-file is wrong.") : keys.FindBox();
            DecryptionCheck.ThrowIfWrongKeys(state, box, keys);
            box ??= keys.MakeBox();
            if (settings.SecretsPassphrase is { } passphrase && !keys.HasPassphrase)
                keys.SetPassphrase(box, passphrase);
            return box;
        }
        catch (CryptographicException wrong)
        {
            throw new CliException(ExitCode.StoreRefused, $"{wrong.Message} Nothing was changed.", hint: null, wrong);
        }
    }

    private async Task RunPartsAsync(ManagerComponents manager, WorkerComponents worker, ServerListeners api, ServerComponentSupervisor keeper, ILogger log, CancellationToken ct)
    {
        using var leadership = new CancellationTokenSource();
        await api.StartAsync(ct);
        IReadOnlyList<BackgroundService> parts = [manager.Inbox, .. worker.Parts];
        var duties = manager.Duties.Select(d => d.RunAsync(leadership.Token)).ToList();
        var kept = parts.Select(part => keeper.KeepAsync(part, leadership.Token)).ToList();
        LogReady(log, settings.Name, settings.SocketPath, settings.ApiListen);
        if (api.AreSecretsLocked)
            LogLocked(log);
        await SystemdNotifier.NotifyAsync("READY=1", environment.Variable);

        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using (ct.Register(stopped.SetResult))
            await stopped.Task;
        await SystemdNotifier.NotifyAsync("STOPPING=1", environment.Variable);

        using var patience = new CancellationTokenSource(StopWithin);
        await leadership.CancelAsync();
        List<Task> ends = [api.StopAsync(patience.Token), .. duties, .. parts.Select(p => p.StopAsync(patience.Token)), .. kept];
        await Task.WhenAll(ends).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private void RememberToken(AdminToken token, ClusterCertificateAuthority authority)
    {
        if (token.JustMade is not { } made)
            return;
        var file = CliContextFile.Of(environment.Variable);
        file.Save(file.Load().WithCluster(new CliContextFileEntry(settings.Name, [settings.ManagerAddress], made, authority.CertificatePem)));
        token.Keep();
    }

    [LoggerMessage(LogLevel.Information, "Node {Node} started: control API on {Socket} and {Endpoint}; 'gantry ui' prints the address of the web UI, with the code for its first user")]
    private static partial void LogReady(ILogger log, string node, string socket, IPEndPoint endpoint);

    [LoggerMessage(LogLevel.Error, "The secrets are locked: deploys and new tasks that use secrets wait until you run 'gantry unlock'")]
    private static partial void LogLocked(ILogger log);

    [LoggerMessage(LogLevel.Error, "{Problem}")]
    private static partial void LogUndecryptable(ILogger log, string problem);
}

/// <summary>
/// Determines the node id of a server's own worker, from its data folder and never from its hostname. A new folder is a
/// new node.
/// </summary>
internal static class LocalNodeIdResolver
{
    /// <exception cref="CliException">The file is damaged.</exception>
    public static NodeId In(string dataDirectory, Snapshot state)
    {
        var path = Path.Combine(dataDirectory, "node.id");
        var text = File.Exists(path) ? File.ReadAllText(path).Trim('\0', '\n', ' ') : null;
        if (text is { Length: > 0 })
            return Parse(text, path);

        // A power loss could leave the file of earlier versions empty. The machine is still the same node: with another
        // id, its volumes would seem to be on a node that is gone.
        var registered = text is null ? null : state.Nodes.Where(n => n is { IsManager: true, KeyHash: null }).MinBy(n => n.CreatedAt);
        var id = registered?.Id ?? IdGenerator.Secure().NextNode();
        DurableFile.Write(path, Encoding.ASCII.GetBytes(id.ToString()));
        return id;
    }

    private static NodeId Parse(string text, string path)
    {
        try
        {
            return NodeId.Parse(text);
        }
        catch (FormatException damaged)
        {
            throw new CliException(
                ExitCode.Error, $"Cannot read the ID of this node in {path}: {damaged.Message}", $"Empty the file with 'truncate --size 0 {path}'. The server then restores the ID from its database.", damaged);
        }
    }
}

/// <summary>
/// Restarts a part of the server when it fails, and logs the error. A restart loses nothing, because parts reconcile
/// full sets; without it, the server would look healthy and do nothing.
/// </summary>
internal sealed partial class ServerComponentSupervisor(TimeProvider time, ILogger<ServerComponentSupervisor> log)
{
    /// <summary>Long enough not to fill the log.</summary>
    public static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    /// <summary>Runs a part, with restarts, until it ends normally or is stopped.</summary>
    public async Task KeepAsync(BackgroundService part, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await part.StartAsync(stopping);
                await (part.ExecuteTask ?? Task.CompletedTask);
                return;
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                LogFailed(part.GetType().Name, failure);
                await Task.Delay(RestartDelay, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    [LoggerMessage(LogLevel.Error, "{Part} failed and will be restarted")]
    private partial void LogFailed(string part, Exception failure);
}

/// <summary>Settings of a server. It opens only paths under the data directory, and the socket.</summary>
/// <param name="Advertise">Address or name at which others reach this machine.</param>
internal sealed record ServerSettings(
    string DataDirectory,
    string SocketPath,
    EngineAddress Engine,
    IPEndPoint ApiListen,
    IPEndPoint TelemetryListen,
    string Advertise,
    string Name,
    IPEndPoint? DnsListen,
    int MeshPort)
{
    /// <summary>Protects the keys of secrets. Null: none was given, and the secrets are locked if they have one.</summary>
    public string? SecretsPassphrase { get; init; }

    public string StorePath => Path.Combine(DataDirectory, "state.db");

    /// <summary>The address that workers and clients on other machines connect to.</summary>
    public string ManagerAddress => $"https://{NetworkSubnetCalculator.JoinHostPort(Advertise, ApiListen.Port)}";

    /// <summary>Null: the web UI is only at the API's address.</summary>
    public IPEndPoint? UiListen { get; init; }

    /// <summary>Further DNS names and IP addresses by which clients reach this server.</summary>
    public IReadOnlyList<string> TlsSans { get; init; } = [];

    public AcmeSettings Acme { get; init; } = new(AcmeSettings.LetsEncrypt);

    public IngressListenerSettings Ingress { get; init; } = new(null, null);

    public WorkerSettings Worker => new(DataDirectory, Engine, Advertise, Name, DnsListen, MeshPort) { Ingress = Ingress };
}

/// <summary>Connects a server to the worker in the same process. Sends the same bytes as over HTTPS, but without the network.</summary>
internal sealed class InProcessManagerClient(IManagerClient manager) : IManagerClient
{
    public async Task<WorkerHelloResponse> HelloAsync(WorkerHello hello, CancellationToken ct) =>
        Carried(await StoredAsync(manager.HelloAsync(Carried(hello), ct)));

    public async IAsyncEnumerable<ManagerToWorkerMessage> ReceiveAsync(NodeId node, [EnumeratorCancellation] CancellationToken ct)
    {
        await foreach (var message in manager.ReceiveAsync(node, ct))
            yield return Carried(message);
    }

    public Task ReportAsync(TaskStatusReport report, CancellationToken ct) => manager.ReportAsync(Carried(report), ct);

    public async Task<HeartbeatResponse> HeartbeatAsync(NodeId node, Heartbeat heartbeat, CancellationToken ct) =>
        Carried(await manager.HeartbeatAsync(node, Carried(heartbeat), ct));

    public Task ReportAsync(NodeReport report, CancellationToken ct) => StoredAsync(ApplyReportAsync(report, ct));

    public async Task<RegistryLogin?> LoginForAsync(NodeId node, string registryHost, CancellationToken ct) =>
        await manager.LoginForAsync(node, registryHost, ct) is { } login ? Carried(login) : null;

    public async Task<SecretValue?> SecretForAsync(NodeId node, SecretKind kind, string name, int version, CancellationToken ct) =>
        await manager.SecretForAsync(node, kind, name, version, ct) is { } value ? Carried(value) : null;

    public Task<Stream> OpenStreamAsync(NodeId node, string streamId, CancellationToken ct) => manager.OpenStreamAsync(node, streamId, ct);

    public Task<Stream> OpenImageStreamAsync(NodeId node, CancellationToken ct) => manager.OpenImageStreamAsync(node, ct);

    private async Task<bool> ApplyReportAsync(NodeReport report, CancellationToken ct)
    {
        await manager.ReportAsync(Carried(report), ct);
        return true;
    }

    private static async Task<T> StoredAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (Manager.State.StoreUnavailableException failure)
        {
            throw new WorkerConnectionException(failure.Message, failure);
        }
    }

    private static T Carried<T>(T message) => JsonWithoutDefaults.Read<T>(JsonWithoutDefaults.WriteBytes(message));
}
