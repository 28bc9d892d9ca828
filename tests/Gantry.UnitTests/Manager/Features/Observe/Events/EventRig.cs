using System.Text;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Observe.Events;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Store;
using Gantry.Store.Sqlite;
using Gantry.Testing;
using Gantry.UnitTests.Store;
using Gantry.Wire;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Features.Observe.Events;

/// <summary>A server's store and keys, with sealed events that a test can tamper with.</summary>
internal sealed class EventRig : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private readonly TemporaryFolder _folder = new();

    public ManualTime Time { get; } = new();

    private string Path => _folder.File("data/state.db");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <summary>Runs a server that writes these events, each in a commit of its own, and stops.</summary>
    public Task HappenAsync(params IEnumerable<string> messages) =>
        RunAsync(async store =>
        {
            foreach (var message in messages)
                await HappenAsync(store, message);
        });

    public async Task HappenAsync(StateStore store, string message) =>
        await store.UpdateAsync(tx => tx.AddEvent(new ClusterEvent(Time.GetUtcNow(), "test", message)), Ct);

    /// <summary>Opens the store while no server runs.</summary>
    public async Task<T> UseStoreAsync<T>(Func<StateStore, Task<T>> use)
    {
        await using var store = await OpenAsync();
        return await use(store);
    }

    /// <summary>Runs a server that seals events for as long as the work takes.</summary>
    public async Task RunAsync(Func<StateStore, Task> work)
    {
        await using var store = await OpenAsync();
        using var leadership = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var sealing = new EventSealer(store, Key(), Time, NullLogger<EventSealer>.Instance).RunAsync(leadership.Token);
        await work(store);
        await leadership.CancelAsync();
        await sealing.WaitAsync(WaitTimeout, TimeProvider.System, Ct);
    }

    /// <summary>Edits the database file directly while no server runs.</summary>
    public void Change(Action<SqliteConnection> change)
    {
        using var database = SqliteDatabase.Open(Path);
        change(database);

        // An attacker can also update the counts and checksums.
        var revision = new ClusterRevision(
            database.ReadNumber("SELECT epoch FROM meta"),
            database.ReadNumber("SELECT revision FROM meta")
        );
        var objects = database.ReadNumber("SELECT count(*) FROM objects");
        database.Execute(
            $"UPDATE meta SET objects = {objects}, checksum = {Schema.ComputeMetaChecksum(revision, objects)}"
        );
    }

    /// <summary>Writes an event into the file, or over the one that is there.</summary>
    public static void Write(SqliteConnection database, long revision, string message)
    {
        using var insert = database.Prepare(
            $"INSERT OR REPLACE INTO events ({EventBatchRowMapper.Columns}) VALUES ({EventBatchRowMapper.Values})"
        );
        EventBatchRowMapper.Insert(
            insert,
            EventBatchRow.FromBatch(new EventBatch(revision, [new ClusterEvent(SampleObjects.Time, "test", message)]))
        );
    }

    /// <summary>The revision number of the event with this message.</summary>
    public static long GetRevision(SqliteConnection database, string message) =>
        database.ReadNumber($"SELECT revision FROM events WHERE value LIKE '%\"{message}\"%'");

    public async Task<EventIntegrityReport> VerifyAsync()
    {
        await using var store = await OpenAsync();
        return await new EventIntegrityVerifier(store, Key()).RunAsync(Ct);
    }

    /// <summary>Problems as <c>missing 1..3</c>: their kind, and the messages of the events around them.</summary>
    public async Task<string> ProblemsAsync() =>
        string.Join(
            ", ",
            (await VerifyAsync()).Problems.Select(p =>
                $"{p.Kind} {p.After?.Event.Message}..{p.Before?.Event.Message}{(p.Stored is { } stored ? $" {stored.Event.Message}" : "")}"
            )
        );

    public async Task<string> EventsAsync()
    {
        await using var store = await OpenAsync();
        return await EventsAsync(store);
    }

    public static async Task<string> EventsAsync(StateStore store) =>
        string.Join(
            ' ',
            (await store.ReadEventsAsync(new EventQuery(ClusterRevision.None, int.MaxValue), Ct)).Select(e =>
                e.Event.Message
            )
        );

    /// <param name="name">A folder that does not exist yet.</param>
    public void CopyTo(string name) => Copy("data", name);

    public void Restore(string name)
    {
        Directory.Delete(_folder.File("data"), recursive: true);
        Copy(name, "data");
    }

    /// <summary>Restores the store alone: the keys stay as they are.</summary>
    public void RestoreStore(string name)
    {
        foreach (var file in Directory.GetFiles(_folder.File("data"), "state.db*"))
            File.Delete(file);
        foreach (var file in Directory.GetFiles(_folder.File(name), "state.db*"))
            File.Copy(file, _folder.File($"data/{System.IO.Path.GetFileName(file)}"));
    }

    /// <summary>Changes the newest seal, as somebody without the key can.</summary>
    public void ChangeSeal(Func<EventSeal, EventSeal> change) =>
        Change(database =>
        {
            var kind = (long)StoredObjectKind.EventSeal;
            var key = database.ReadTexts($"SELECT max(key) FROM objects WHERE kind = {kind}").Single();
            var modified = database.ReadNumber($"SELECT modified FROM objects WHERE kind = {kind} AND key = '{key}'");
            var value = JsonWithoutDefaults.WriteBytes(
                change(
                    JsonWithoutDefaults.Read<EventSeal>(
                        Encoding.UTF8.GetBytes(
                            database
                                .ReadTexts($"SELECT value FROM objects WHERE kind = {kind} AND key = '{key}'")
                                .Single()
                        )
                    )
                )
            );
            var name = Encoding.UTF8.GetBytes($"/{key}");
            using var update = database.Prepare(
                $"UPDATE objects SET checksum = ?1, value = CAST(?2 AS TEXT) WHERE kind = {kind} AND key = '{key}'"
            );
            update.Run(RowChecksum.Compute(kind, modified, name, value), value);
        });

    /// <summary>Advances the clock until the condition holds. Sealing runs on another thread after each step.</summary>
    public async Task AdvanceUntilAsync(Func<Task<bool>> isSo)
    {
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        timeoutCts.CancelAfter(WaitTimeout);
        for (; !await isSo(); Time.Advance(TimeSpan.FromSeconds(5)))
        {
            timeoutCts.Token.ThrowIfCancellationRequested();
            await Task.Yield();
        }
    }

    public void Dispose() => _folder.Dispose();

    public EventSealSigner Key() => EventSealSigner.Open(EncryptionKeyStore.FromDataDirectory(_folder.File("data")));

    public void DeleteKey() => File.Delete(_folder.File("data/keys/events.key"));

    private Task<StateStore> OpenAsync() =>
        StateStore.OpenAsync(
            new SqliteBackend(Path),
            IdGenerator.CreateSeeded(1),
            Time,
            NullLogger<StateStore>.Instance,
            Ct
        );

    private void Copy(string from, string to)
    {
        foreach (var file in Directory.GetFiles(_folder.File(from), "*", SearchOption.AllDirectories))
        {
            var copy = System.IO.Path.Combine(
                _folder.File(to),
                System.IO.Path.GetRelativePath(_folder.File(from), file)
            );
            Directory.CreateDirectory(System.IO.Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }
}
