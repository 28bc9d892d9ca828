using Gantry.Host.Processes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Observe.Events;
using Gantry.Model.Ids;
using Gantry.Nodes.Settings;
using Gantry.Store;
using Gantry.Store.Etcd;
using Gantry.Store.Sqlite;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Storage;

/// <summary>Opens a server's store. The first start with etcd endpoints moves the store there from SQLite.</summary>
internal sealed partial class StoreOpener(ServerSettings settings, TimeProvider time, ILoggerFactory logs)
{
    /// <summary>Whether the data directory has a store, or points to one.</summary>
    public static bool HasStore(string dataDirectory) =>
        File.Exists(Path.Combine(dataDirectory, ServerSettings.StoreFile))
        || File.Exists(Path.Combine(dataDirectory, EtcdStoreMarker.FileName));

    /// <exception cref="StoreOpenException">The store is damaged, or is not the one of this data directory.</exception>
    /// <exception cref="StoreUnavailableException">etcd cannot be reached, or refuses the data.</exception>
    public async Task<StateStore> OpenAsync(EncryptionKeyStore keys, CancellationToken ct)
    {
        var marker = EtcdStoreMarker.Read(settings.DataDirectory);
        if (settings.Etcd is not { } etcd)
            return marker is null
                ? await OpenAsync(new SqliteBackend(settings.StorePath, new ReserveFile(settings.StorePath, time)), ct)
                : throw new StoreOpenException(
                    $"The store of {settings.DataDirectory} is in etcd. Start the server with --etcd-endpoints. To return to SQLite, restore a new backup without that option."
                );

        // Several managers may have used this etcd before a restore. Their terms stay, so that no number is used twice.
        using var connection = new EtcdConnection(etcd, time);
        var election = new EtcdElection(connection, etcd);
        marker ??= await MoveToEtcdAsync(etcd, election, ct);
        etcd = etcd with { Term = (await election.ReadAsync(ct)).Term };
        await using (var backend = new EtcdBackend(etcd, time))
            ThrowIfForeign(etcd, await backend.LoadAsync(ct), marker, keys);
        SetDatabaseAside(marker);
        return await OpenAsync(new EtcdBackend(etcd, time), ct);
    }

    public Task<StateStore> OpenAsync(IStateBackend backend, CancellationToken ct) =>
        StateStore.OpenAsync(backend, time, logs.CreateLogger<StateStore>(), ct);

    // A new cluster and a restored one take this way too. Until the marker is written, SQLite has the store.
    private async Task<EtcdStoreMarker> MoveToEtcdAsync(EtcdSettings etcd, EtcdElection election, CancellationToken ct)
    {
        await using var source = await OpenAsync(new SqliteBackend(settings.StorePath), ct);
        if (!source.Current.Nodes.Any())
            await ThrowIfOutdatedAsync(etcd, ct);
        var marker = EtcdStoreMarker.FromSnapshot(source.Current);
        var term = (await election.ReadAsync(ct)).Term;
        await CopyToEtcdAsync(source, source.Current, etcd with { Term = term }, ct);

        // A leader that still runs would otherwise keep its workers until its next write.
        if (term > 0)
            await election.TryBeginNextTermAsync(term, new ElectedLeader(default, settings.ManagerAddress), ct);
        SwitchToEtcd(marker, etcd);
        return marker;
    }

    // A cluster that has nodes must still start, and be restored. It gets a condition instead.
    private async Task ThrowIfOutdatedAsync(EtcdSettings etcd, CancellationToken ct)
    {
        var versions = new EtcdVersionProbe(etcd, time);
        await versions.RefreshAsync(ct);
        if (versions.Problem is { } problem)
            throw new StoreOpenException($"{problem} {EtcdVersionProbe.Fix} Or start without --etcd-endpoints.");
    }

    /// <summary>Copies a state, with the events of its store, and compares the copy.</summary>
    /// <inheritdoc cref="OpenAsync(EncryptionKeyStore, CancellationToken)" path="/exception"/>
    public async Task CopyToEtcdAsync(StateStore source, Snapshot state, EtcdSettings etcd, CancellationToken ct)
    {
        await using var target = new EtcdBackend(etcd, time);
        await target.ImportAsync(
            state,
            await source.ReadEventRowsAsync(after: 0, state.Revision.Number, int.MaxValue, ct),
            ct
        );
        if (!ListValues((await target.LoadAsync(ct)).ToSnapshot()).SetEquals(ListValues(state)))
            throw new StoreOpenException(
                $"The copy in {etcd} differs from the database, which is unchanged and can still be used without etcd."
            );
    }

    /// <summary>Makes the copy the store of this data directory.</summary>
    public void SwitchToEtcd(EtcdStoreMarker marker, EtcdSettings etcd)
    {
        Failpoint.Hit("etcd.before-marker");
        marker.Write(settings.DataDirectory);
        Failpoint.Hit("etcd.after-marker");
        LogMoved(logs.CreateLogger<StoreOpener>(), etcd);
    }

    /// <summary>Moves the SQLite database away, so that nothing opens it by mistake.</summary>
    public void SetDatabaseAside(EtcdStoreMarker marker)
    {
        File.Delete(settings.StorePath + ReserveFile.Extension);
        DataDirectoryRestorer.MoveFiles(
            settings.DataDirectory,
            Path.Combine(settings.DataDirectory, $"before-etcd-{marker.Epoch}"),
            DataDirectoryRestorer.StoreFiles
        );
    }

    private static HashSet<string> ListValues(Snapshot state) =>
        [.. StoredState.FromSnapshot(state).Objects.Select(stored => StableHash.ComputeSha256Hex(stored.Bytes))];

    // A manager with an empty or an outdated store would make its workers remove their containers.
    private static void ThrowIfForeign(
        EtcdSettings etcd,
        StoredState stored,
        EtcdStoreMarker marker,
        EncryptionKeyStore keys
    )
    {
        if (stored.Objects.Count == 0 || EtcdStoreMarker.FromSnapshot(stored.ToSnapshot()) != marker)
            throw new StoreOpenException(etcd.DescribeForeignStore());
        if (EventSealSigner.Open(keys).Newest?.Revision > stored.Revision.Number)
            throw new StoreOpenException(etcd.DescribeLostChanges());
    }

    [LoggerMessage(LogLevel.Information, "The store is now in {Etcd}")]
    private static partial void LogMoved(ILogger log, EtcdSettings etcd);
}
