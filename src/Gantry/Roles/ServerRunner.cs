using System.Net;
using System.Security.Cryptography;
using Gantry.Backup.Archive;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Events;
using Gantry.Manager.Features.Secrets;
using Gantry.Manager.State;
using Gantry.Manager.State.Sqlite;
using Gantry.Model.Ids;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Roles;

/// <summary>Runs a server: store, manager, worker and API. Stopping it does not stop containers.</summary>
internal sealed partial class ServerRunner(ServerSettings settings, CliEnvironment environment)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>
    /// Maximum time for a shutdown. The service manager should not have to wait, and no container depends on it.
    /// </summary>
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromMilliseconds(1500);

    public async Task<int> RunAsync(CancellationToken ct)
    {
        // Before anything is created: a second server started by mistake must not leave another data directory and
        // context.
        ControlSocket.Prepare(settings.SocketPath);
        var time = TimeProvider.System;
        using var logs = ServerLoggerFactory.Create();
        NodeProcess.Prepare(logs);
        Directory.CreateDirectory(settings.DataDirectory, OwnerOnly);
        var restorer = new DataDirectoryRestorer(
            settings.DataDirectory,
            time,
            logs.CreateLogger<DataDirectoryRestorer>()
        );
        await RestoreIfRequestedAsync(restorer, ct);
        var keys = EncryptionKeyStore.FromDataDirectory(settings.DataDirectory);
        await using var store = await OpenStoreAsync(restorer, keys, time, logs, ct);

        // SQLite holds this lock itself. It keeps a second server, and a restore, out of the data directory.
        using var directoryLock = settings.Etcd is null ? null : LockDataDirectory();
        var cipher = OpenCipher(keys, store.Current);
        if (!cipher.IsLocked)
            await new RotateDataKeyOperation(store, cipher, time).FinishAsync(ct);
        if (new DecryptionCheck(cipher).FindProblem(store.Current) is { } problem)
            LogUndecryptable(logs.CreateLogger<ServerRunner>(), problem);
        var authority = ClusterCertificateAuthority.Open(keys, time.GetUtcNow());
        var token = AdminToken.Open(keys);
        SaveToken(token, authority);

        var clock = MonotonicClock.FromSnapshot(store.Current, time);
        var manager = new ManagerComponents(
            store,
            cipher,
            EventSealSigner.Open(keys),
            authority,
            () => [settings.ManagerAddress],
            IdGenerator.CreateSecure(),
            settings.Acme,
            clock,
            logs
        );
        var clusterId = store.Current.Settings.ClusterId.ToString();
        var identity = new WorkerIdentity(
            LocalNodeIdResolver.Resolve(settings.DataDirectory, store.Current),
            settings.Name,
            settings.Advertise
        );
        using var worker = new WorkerComponents(
            settings.Worker,
            identity,
            clusterId,
            new InProcessManagerClient(manager.Sessions),
            await WireGuardKey.LoadAsync(settings.DataDirectory, settings.MeshPort, ct),
            time,
            logs
        );
        await manager.Registration.AdmitOwnAsync(identity.Id, identity.Name, identity.Address, ct);
        await using var api = new ServerListeners(
            settings,
            manager,
            worker,
            cipher,
            keys,
            authority,
            token,
            clock,
            logs
        );
        await RunPartsAsync(
            manager,
            worker,
            api,
            new ServerComponentSupervisor(time, logs.CreateLogger<ServerComponentSupervisor>()),
            logs.CreateLogger<ServerRunner>(),
            ct
        );
        return store.Lost.IsCompleted ? throw new CliException(ExitCode.StoreRefused, await store.Lost) : ExitCode.Ok;
    }

    private DatabaseFile LockDataDirectory()
    {
        try
        {
            return DatabaseFile.Acquire(settings.StorePath);
        }
        catch (StoreOpenException ex)
        {
            throw new CliException(ExitCode.StoreRefused, ex.Message, cause: ex);
        }
    }

    private async Task RestoreIfRequestedAsync(DataDirectoryRestorer restorer, CancellationToken ct)
    {
        if (settings.RestoreFrom is { } place)
        {
            var archive = await new BackupLocation(place, endpoint: null, environment).ReadClusterArchiveAsync(ct);
            await restorer.RestoreAsync(
                archive,
                settings.RecoveryKeyFile is { } file ? RecoveryKey.ReadFile(file) : null,
                ct
            );
        }
        else if (settings.RecoveryKeyFile is not null)
        {
            throw CliException.CreateUsageError("--recovery-key-file is only used with --restore.");
        }

        restorer.ThrowIfIncomplete();
    }

    private async Task<StateStore> OpenStoreAsync(
        DataDirectoryRestorer restorer,
        EncryptionKeyStore keys,
        TimeProvider time,
        ILoggerFactory logs,
        CancellationToken ct
    )
    {
        if (!StoreOpener.HasStore(settings.DataDirectory) && await restorer.FindRestoreHintAsync(ct) is { } hint)
            throw new CliException(
                ExitCode.StoreRefused,
                $"The database '{settings.StorePath}' is missing, but it has backups. To start an empty cluster, move the folder 'backups' away too.",
                hint
            );
        try
        {
            return await new StoreOpener(settings, time, logs).OpenAsync(keys, ct);
        }
        catch (StoreUnavailableException ex)
        {
            throw new CliException(ExitCode.Error, ex.Message, cause: ex);
        }
        catch (StoreOpenException ex)
        {
            throw new CliException(
                ExitCode.StoreRefused,
                ex.Message,
                ex.IsInUse ? null : await restorer.FindRestoreHintAsync(ct)
            );
        }
    }

    // The store has not been written to yet: with the wrong keys it stays as it is.
    private DataKeyCipher OpenCipher(EncryptionKeyStore keys, Snapshot state)
    {
        try
        {
            if (keys.HasPassphrase && settings.SecretsPassphrase is null)
                return DataKeyCipher.CreateLocked();
            var cipher = keys.HasPassphrase
                ? keys.FindCipher(settings.SecretsPassphrase!)
                    ?? throw new CryptographicException("The passphrase in --secrets-passphrase-file is wrong.")
                : keys.FindCipher();
            DecryptionCheck.ThrowIfWrongKeys(state, cipher, keys);
            cipher ??= keys.CreateKeys();
            if (settings.SecretsPassphrase is { } passphrase && !keys.HasPassphrase)
                keys.SetPassphrase(cipher, passphrase);
            return cipher;
        }
        catch (CryptographicException ex)
        {
            throw new CliException(ExitCode.StoreRefused, $"{ex.Message} Nothing was changed.", hint: null, ex);
        }
    }

    private async Task RunPartsAsync(
        ManagerComponents manager,
        WorkerComponents worker,
        ServerListeners api,
        ServerComponentSupervisor supervisor,
        ILogger log,
        CancellationToken ct
    )
    {
        using var leadership = new CancellationTokenSource();
        await api.StartAsync(ct);
        IReadOnlyList<BackgroundService> components = [manager.Inbox, .. worker.Parts];
        var loops = manager
            .LeaderLoops.Concat(api.LeaderLoops)
            .Select(loop => loop.RunAsync(leadership.Token))
            .ToList();
        var retained = components.Select(component => supervisor.SuperviseAsync(component, leadership.Token)).ToList();
        LogReady(log, settings.Name, settings.SocketPath, settings.ApiListen);
        if (api.AreSecretsLocked)
            LogLocked(log);
        if (manager.Store.Current.Settings.IsRestoring)
            LogRestoring(log);
        await SystemdNotifier.NotifyAsync("READY=1", environment.Variable);

        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using (ct.Register(stopped.SetResult))
            await Task.WhenAny(stopped.Task, manager.Store.Lost);
        await SystemdNotifier.NotifyAsync("STOPPING=1", environment.Variable);

        using var timeoutCts = new CancellationTokenSource(ShutdownTimeout);
        await leadership.CancelAsync();
        List<Task> ends =
        [
            api.StopAsync(timeoutCts.Token),
            .. loops,
            .. components.Select(p => p.StopAsync(timeoutCts.Token)),
            .. retained,
        ];
        await Task.WhenAll(ends)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private void SaveToken(AdminToken token, ClusterCertificateAuthority authority)
    {
        if (token.JustMade is not { } created)
            return;
        var file = CliContextFile.FromEnvironment(environment.Variable);
        file.Save(
            file.Load()
                .WithCluster(
                    new CliContextFileEntry(settings.Name, [settings.ManagerAddress], created, authority.CertificatePem)
                )
        );
        token.Save();
    }

    [LoggerMessage(
        LogLevel.Information,
        "Node {Node} started: control API on {Socket} and {Endpoint}; 'gantry ui' prints the address of the web UI, with the code for its first user"
    )]
    private static partial void LogReady(ILogger log, string node, string socket, IPEndPoint endpoint);

    [LoggerMessage(
        LogLevel.Error,
        "The secrets are locked: deploys and new tasks that use secrets wait until you run 'gantry unlock'"
    )]
    private static partial void LogLocked(ILogger log);

    [LoggerMessage(
        LogLevel.Warning,
        "No container is started or stopped until the nodes match the backup, or you confirm the restore. See 'gantry cluster status'"
    )]
    private static partial void LogRestoring(ILogger log);

    [LoggerMessage(LogLevel.Error, "{Problem}")]
    private static partial void LogUndecryptable(ILogger log, string problem);
}
