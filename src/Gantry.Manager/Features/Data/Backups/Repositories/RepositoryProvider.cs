using System.Text.Json;
using Gantry.Backup;
using Gantry.Backup.Archive;
using Gantry.Backup.Storage;
using Gantry.Host.Restic;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Model.Settings;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.Backups.Repositories;

/// <summary>Creates and opens the restic repositories of stacks, and keeps their keys.</summary>
/// <remarks>Methods throw <see cref="BackupException"/>, <see cref="ResticException"/> and <see cref="SecretsLockedException"/>.</remarks>
internal sealed class RepositoryProvider(
    StateStore store,
    BackupStorageProvider storages,
    ResticProgram program,
    RecoveryKeyFile recoveryKey,
    DataKeyCipher cipher,
    ServerRuntimeStatus server,
    TimeProvider time
) : IDisposable
{
    /// <summary>A key that is being added must not be taken for an old one.</summary>
    private readonly SemaphoreSlim _keyLock = new(1);

    /// <summary>Returns the record with the name and location that it has in this storage.</summary>
    public static BackupRepository PlaceInS3(BackupRepository repository, S3Address s3, ClusterId cluster) =>
        repository with
        {
            Name = GetName(repository.Stack, s3),
            Location = $"{s3.Url.TrimEnd('/')}/{GetRoot(cluster)}/{repository.Stack}",
            S3 = s3,
        };

    /// <summary>Returns the record under which a copy reads a repository of the original cluster.</summary>
    public static BackupRepository ToOriginal(BackupRepository repository, ClusterCopy copy) =>
        PlaceInS3(repository, copy.S3!, copy.Original) with
        {
            Name = GetOriginalName(repository.Stack),
            Original = copy.Original,
        };

    /// <summary>Says why a repository on the disk of another manager cannot be opened, and what to do.</summary>
    public static string DescribeOtherManager(Snapshot state, BackupRepository repository)
    {
        var (node, name) = (repository.Manager!.Value, state.GetNodeName(repository.Manager.Value));
        var cause =
            state.IsOnLostNode(repository.Name)
                ? "is down or was removed. Start it, or look for another backup: gantry backup ls"
            : state.FindMember(node) is null
                ? $"is no longer a manager. Restore the backup there with --node {name}, or promote it and make it the leader."
            : $"does not lead. Make it the leader first: gantry cluster transfer-leader {name}";
        return $"The backup is on the disk of node {name}, which {cause}";
    }

    /// <returns>Null unless this cluster is a copy, and the original has a repository for the stack.</returns>
    public async Task<OpenRepository?> FindOriginalAsync(string stack, CancellationToken ct) =>
        store.Current.FindByName<BackupRepository>(GetOriginalName(stack)) is { } record
            ? await OpenAsync(record, ct)
            : null;

    /// <summary>Returns the name of the repository that takes the new backups of a stack.</summary>
    public string GetCurrentName(Snapshot state, string stack) =>
        state.GetBackupSettings().S3 is { } s3 ? GetName(stack, s3) : GetName(stack, $"{server.NodeId()}");

    /// <summary>Returns the stacks that may have backups, also those that only the storage knows.</summary>
    public async Task<List<string>> ListStacksAsync(CancellationToken ct)
    {
        await AddOriginalsAsync(ct);
        var state = store.Current;
        using var s3 = storages.OpenS3(state);
        var known = state.GetBackedUpStacks();
        return
        [
            .. known,
            .. await FindOtherStacksAsync((IBackupStorage?)s3 ?? storages.Local, state.Settings.ClusterId, known, ct),
        ];
    }

    /// <summary>Stores the access key of a restore, also with the repositories, which keep it when the storage is changed.</summary>
    public void SealCredentials(Transaction tx)
    {
        var settings = tx.State.GetBackupSettings();
        if (
            settings is not { S3: not null, SealedCredentials: null }
            || storages.FindCredentials(tx.State) is not { } credentials
        )
            return;
        tx.Put(
            settings with
            {
                SealedCredentials = cipher.Seal(
                    JsonSerializer.SerializeToUtf8Bytes(credentials, ApiJsonContext.Default.S3Credentials)
                ),
            }
        );
        foreach (
            var repository in tx
                .State.GetAll<BackupRepository>()
                .Where(repository => repository.S3 == settings.S3 && repository.Original is null)
        )
            tx.Put(Seal(repository, GetAccess(repository)));
    }

    /// <summary>Whether it is in S3, or on the disk of this manager.</summary>
    public bool CanOpen(BackupRepository repository) =>
        repository.Manager is null || repository.Manager == server.NodeId();

    /// <summary>Returns its path in its storage.</summary>
    public string GetFolder(string stack) => $"{GetRoot(store.Current.Settings.ClusterId)}/{stack}";

    /// <summary>Returns its key, and the access key of its storage.</summary>
    public RepositoryAccess GetAccess(BackupRepository repository)
    {
        var (access, state) = (
            JsonWithoutDefaults.Read<RepositoryAccess>(cipher.Open(repository.SealedAccess)),
            store.Current
        );
        if (repository.Original is not null)
            return access;
        if (repository.S3 is not null && repository.S3 == state.GetBackupSettings().S3)
            return GetS3Access(repository, access, storages.FindCredentials(state));

        // The data directory may have moved.
        return repository.S3 is null && CanOpen(repository)
            ? access with
            {
                Url = GetLocalPath(repository.Stack),
            }
            : access;
    }

    public async Task<OpenRepository> OpenAsync(BackupRepository repository, CancellationToken ct) =>
        CanOpen(repository)
            ? await OpenAsync(repository, GetAccess(repository), ct)
            : throw new BackupException(DescribeOtherManager(store.Current, repository));

    /// <summary>Opens the repository that takes the new backups of a stack, and creates it if it is missing.</summary>
    public async Task<OpenRepository> OpenCurrentAsync(string stack, CancellationToken ct) =>
        (await FindCurrentAsync(stack, creates: true, ct))!;

    /// <returns>Null if the storage has none. One that the store does not know, as after a restore, is added to it.</returns>
    public Task<OpenRepository?> FindCurrentAsync(string stack, CancellationToken ct) =>
        FindCurrentAsync(stack, creates: false, ct);

    /// <summary>Makes the current recovery key open it, and no other key but its own.</summary>
    public async Task UpdateRecoveryKeyAsync(OpenRepository repository, CancellationToken ct)
    {
        if (recoveryKey.GetOrCreate() is var key && key.Id == repository.Record.RecoveryKeyId)
            return;
        var earlier = await repository.ListAsync(OpenRepository.Keys, ct);
        await AddRecoveryKeyAsync(repository, key, ct);
        await repository.DeleteAsync(
            OpenRepository.Keys,
            earlier.Where(id => id != repository.Restic.Repository.KeyId),
            ct
        );
        await store.UpdateAsync(
            tx =>
                tx.Put(tx.State.FindByName<BackupRepository>(repository.Record.Name)! with { RecoveryKeyId = key.Id }),
            ct
        );
    }

    /// <summary>Opens it with the recovery key, as a recovery would. If that fails, the key is added again.</summary>
    /// <exception cref="BackupException">The key did not open it.</exception>
    public async Task CheckRecoveryKeyAsync(OpenRepository repository, CancellationToken ct)
    {
        // A key that has just changed is added by the check that its change has requested.
        if (recoveryKey.GetOrCreate() is var key && key.Id != repository.Record.RecoveryKeyId)
            return;
        var access = repository.Restic.Repository with { Password = key.Export(), KeyId = null };
        try
        {
            await (repository.Restic with { Repository = access }).RunAsync(["cat", "--no-lock", "config"], ct);
        }
        catch (ResticException ex) when (ex.IsWrongKey)
        {
            await AddRecoveryKeyAsync(repository, key, ct);
            throw new BackupException(
                $"The recovery key did not open {repository.Record.Location}, and was added again. Find out who has removed it: another cluster may use this storage.",
                ex
            );
        }
    }

    public void Dispose() => _keyLock.Dispose();

    private static string GetRoot(ClusterId cluster) => $"{BackupRepository.RootFolder}/{cluster}";

    private static string GetOriginalName(string stack) => $"{stack}.original";

    private static string GetName(string stack, S3Address s3) => GetName(stack, $"{s3.Endpoint} {s3.Url}");

    private static string GetName(string stack, string storage) =>
        $"{stack}.{StableHash.ComputeSha256Hex(storage)[..8]}";

    private static RepositoryAccess GetS3Access(
        BackupRepository repository,
        RepositoryAccess key,
        S3Credentials? credentials
    ) =>
        key with
        {
            Url = $"s3:{repository.S3!.Endpoint.TrimEnd('/')}/{repository.Location[S3Address.Scheme.Length..]}",
            Credentials = credentials,
            Region = repository.S3.Region,
        };

    // A repository without backups was forgotten on purpose, and would get another key each time that it is found.
    private static async Task<List<string>> FindOtherStacksAsync(
        IBackupStorage storage,
        ClusterId cluster,
        List<string> known,
        CancellationToken ct
    )
    {
        var stacks = new List<string>();
        foreach (var stack in (await storage.ListFoldersAsync(GetRoot(cluster), ct)).Except(known))
        {
            if (await storage.ListAsync($"{GetRoot(cluster)}/{stack}/{OpenRepository.Complete}", ct) is [_, ..])
                stacks.Add(stack);
        }

        return stacks;
    }

    // restic writes this key itself, so that a recovery depends on no code of ours.
    private static Task<string> AddRecoveryKeyAsync(OpenRepository repository, RecoveryKey key, CancellationToken ct) =>
        repository.Restic.RunAsync(["key", "add", "--new-password-file", "/dev/stdin"], ct, key.Export());

    /// <summary>In a new copy, gives all repositories of the original the access key of the restore.</summary>
    private async Task AddOriginalsAsync(CancellationToken ct)
    {
        // The key is read last, and deleted first: while it exists, so does the access key.
        if (
            store.Current.Settings.Copy is not { } copy
            || (storages.FindCredentials(store.Current), recoveryKey.FindOriginal()) is not (var credentials, { } key)
        )
            return;
        if (copy.S3 is not null && credentials is not null)
        {
            using var storage = new S3BackupStorage(copy.S3, credentials);
            var stacks = store
                .Current.GetAll<BackupRepository>()
                .Where(r => r.Original is not null)
                .Select(r => r.Stack)
                .ToList();
            foreach (var stack in stacks.Concat(await FindOtherStacksAsync(storage, copy.Original, stacks, ct)))
            {
                // The copy may add no key to a repository that is newer than its store.
                var known = store.Current.FindByName<BackupRepository>(GetOriginalName(stack));
                var access = known is null ? new RepositoryAccess(Url: "", key.Export()) : GetAccess(known);
                var record = ToOriginal(new BackupRepository(Name: "", stack, Location: "", SealedAccess: []), copy);
                await store.UpdateAsync(tx => tx.Put(Seal(record, GetS3Access(record, access, credentials))), ct);
            }
        }

        recoveryKey.DeleteOriginal();
    }

    private async Task<OpenRepository?> FindCurrentAsync(string stack, bool creates, CancellationToken ct)
    {
        await _keyLock.WaitAsync(ct);
        try
        {
            var (state, key) = (store.Current, recoveryKey.GetOrCreate());
            var (record, access) = Describe(state, stack, key.Export());
            using var found = await OpenAsync(record, access, ct);
            var keys = await found.ListAsync(OpenRepository.Keys, ct);
            if (state.FindByName<BackupRepository>(record.Name) is { } known && keys.Contains(GetAccess(known).KeyId!))
                return await OpenAsync(known, ct);
            if (keys.Count == 0 && !creates)
                return null;

            var own = await InitializeAsync(found, keys, ct);
            access = access with { Password = own.Password, KeyId = own.Id };
            record = Seal(record, access) with { RecoveryKeyId = key.Id };
            await store.UpdateAsync(
                tx =>
                {
                    tx.Put(record);

                    // The failed check may be that of a repository which was moved away.
                    if (tx.State.GetBackupStatus(BackupPlanId.ForMaintenance(record.Name)).Problem is not null)
                        tx.RequestCheck(record.Name);
                },
                ct
            );
            return await OpenAsync(record, ct);
        }
        finally
        {
            _keyLock.Release();
        }
    }

    /// <summary>Creates the repository if it is missing, and adds a key for this cluster's daily work.</summary>
    private async Task<ResticKeyFile> InitializeAsync(
        OpenRepository repository,
        HashSet<string> keys,
        CancellationToken ct
    )
    {
        try
        {
            // restic writes the configuration last, and does not go on after a crash before that.
            if (await repository.Storage.ListAsync(repository.Folder, ct) is var files && files.Count == keys.Count)
            {
                await repository.DeleteAsync(OpenRepository.Keys, keys, ct);
                await repository.Restic.RunAsync(["init"], ct);
            }

            var masterKey = await repository.Restic.RunAsync(["cat", "--no-lock", "masterkey"], ct);
            var key = ResticKeyFile.Create(masterKey, time.GetUtcNow());
            await repository.WriteAsync(OpenRepository.Keys, key.Id, key.Content, ct);
            return key;
        }
        catch (ResticException ex) when (ex.IsWrongKey)
        {
            throw new BackupException(
                $"The cluster's recovery key does not open {repository.Record.Location}. Add it with 'restic key add', or move that folder away.",
                ex
            );
        }
    }

    private (BackupRepository Record, RepositoryAccess Access) Describe(Snapshot state, string stack, string password)
    {
        var record = new BackupRepository(GetCurrentName(state, stack), stack, GetLocalPath(stack), SealedAccess: [])
        {
            CreatedAt = time.GetUtcNow(),
        };
        if (state.GetBackupSettings().S3 is not { } s3)
            return (record with { Manager = server.NodeId() }, new RepositoryAccess(record.Location, password));
        record = PlaceInS3(record, s3, state.Settings.ClusterId);
        return (record, GetS3Access(record, new RepositoryAccess(Url: "", password), storages.FindCredentials(state)));
    }

    private BackupRepository Seal(BackupRepository record, RepositoryAccess access) =>
        record with
        {
            SealedAccess = cipher.Seal(JsonWithoutDefaults.WriteBytes(access)),
        };

    private string GetLocalPath(string stack) => Path.GetFullPath(storages.Local.GetLocation(GetFolder(stack)));

    private async Task<OpenRepository> OpenAsync(BackupRepository record, RepositoryAccess access, CancellationToken ct)
    {
        var restic = await program.OpenAsync(access, ct);
        IBackupStorage storage = record.S3 is { } s3
            ? new S3BackupStorage(s3, access.Credentials!)
            : storages.Local.WithSmallReserve();
        var root = GetRoot(record.Original ?? store.Current.Settings.ClusterId);
        return new OpenRepository(record, storage, $"{root}/{record.Stack}", restic);
    }
}
