using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Jobs;
using Gantry.Store;

namespace Gantry.Manager.Transport;

/// <summary>
/// Stores the Idempotency-Key of a change in the change's own transaction, so that the next leader does not repeat it.
/// The complete response exists only after that commit, and is added without delaying the client.
/// </summary>
internal sealed class IdempotencyStore(StateStore store, DataKeyCipher cipher, TimeProvider time)
{
    private const int MaxResponseBytes = 32 << 10;
    private const int MaxUnsavedResponses = 1_000;

    private static readonly TimeSpan CleanupInterval = TimeSpan.FromMinutes(1);

    private readonly Channel<(string Name, SavedResponse Response)> _unsaved = Channel.CreateBounded<(
        string,
        SavedResponse
    )>(MaxUnsavedResponses);

    /// <summary>Requests with the same key must not overlap: <see cref="IdempotencyCache"/> ensures that.</summary>
    /// <exception cref="ApiProblemException">The key was used before, and there is no response for this request.</exception>
    public async Task<ApiResponse> ExecuteOnceAsync(MutatingApiRequest request, Func<Task<ApiResponse>> change)
    {
        if (request.IdempotencyKey is not { } key)
            return await change();
        var name = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{request.Caller.Name}\n{key}")));
        var fingerprint = request.Fingerprint;
        if (FindRecord(store.Current, name) is { } record)
            return ReadResponse(record, key, fingerprint);

        var hook = new RequestCommitHook((tx, result) => AddRecord(tx, name, fingerprint, result));
        var response = await hook.RunAsync(change);
        if (hook.HasCommitted && response.Body.Length <= MaxResponseBytes)
            _unsaved.Writer.TryWrite(
                (name, new SavedResponse(fingerprint, response.Status, response.Body) { Progress = response.Progress })
            );
        return response;
    }

    /// <summary>Saves responses and removes expired records, until it is cancelled.</summary>
    public async Task MaintainAsync(CancellationToken ct)
    {
        var cleanup = Task.CompletedTask;
        var waiting = Task.CompletedTask;
        while (true)
        {
            if (cleanup.IsCompleted)
            {
                cleanup = Task.Delay(CleanupInterval, time, ct);
                while (GetExpired(store.Current).Any())
                    await store.UpdateAsync(RemoveExpired, ct);
            }

            // Concurrent updates share one write to the backend.
            List<Task> saves = [];
            while (_unsaved.Reader.TryRead(out var unsaved))
                saves.Add(store.UpdateAsync(tx => SaveResponse(tx, unsaved.Name, unsaved.Response), ct).AsTask());
            await Task.WhenAll(saves);
            if (waiting.IsCompleted)
                waiting = _unsaved.Reader.WaitToReadAsync(ct).AsTask();
            await await Task.WhenAny(cleanup, waiting);
        }
    }

    // Clients wait for deployments and job runs, so they need these even if the leader dies right after the commit.
    private static ApiResponse? CreateEarlyResponse(object? result) =>
        result switch
        {
            StackChangeReport { Outcome.IsRefusal: false } report => ChangeResponseMapper.ToResponse(
                report with
                {
                    Warnings =
                    [
                        "The change was applied, but its plan and warnings were lost in a restart or a change of the leader.",
                    ],
                },
                isMinimal: true
            ),
            JobRun run => ApiResponse.FromJson(run),
            _ => null,
        };

    private IdempotencyRecord? FindRecord(Snapshot state, string name) =>
        state.FindByName<IdempotencyRecord>(name) is { } record && record.ExpiresAt >= time.GetUtcNow() ? record : null;

    private IEnumerable<IdempotencyRecord> GetExpired(Snapshot state) =>
        state.GetAll<IdempotencyRecord>().Where(record => record.ExpiresAt < time.GetUtcNow());

    private void RemoveExpired(Transaction tx)
    {
        foreach (var record in GetExpired(tx.Base).TakeWhile(_ => !tx.IsFull))
            tx.Remove(record);
    }

    private void AddRecord(Transaction tx, string name, string fingerprint, object? result)
    {
        // A commit with an unknown outcome may have turned out as saved since this request arrived.
        if (FindRecord(tx.Base, name) is not null)
            throw ApiProblemFactory.CreateAlreadyApplied();
        if (tx.IsEmpty)
            return;
        var early = CreateEarlyResponse(result);
        var response = new SavedResponse(fingerprint, early?.Status ?? 0, early?.Body) { Progress = early?.Progress };
        tx.Put(new IdempotencyRecord(name, time.GetUtcNow() + IdempotencyCache.Retention, Seal(response)));
    }

    private void SaveResponse(Transaction tx, string name, SavedResponse response)
    {
        if (!cipher.IsLocked && FindRecord(tx.Base, name) is { } record)
            tx.Put(record with { Sealed = Seal(response) });
    }

    // Only called inside an update: a key rotation then either sees the value, or has already replaced the key.
    private byte[] Seal(SavedResponse response) =>
        cipher.IsLocked
            ? []
            : cipher.Seal(JsonSerializer.SerializeToUtf8Bytes(response, ApiJsonContext.Default.SavedResponse));

    private ApiResponse ReadResponse(IdempotencyRecord record, string key, string fingerprint)
    {
        if (cipher.IsLocked || !cipher.CanOpen(record.Sealed))
            throw ApiProblemFactory.CreateAlreadyApplied();
        var saved = JsonSerializer.Deserialize(cipher.Open(record.Sealed), ApiJsonContext.Default.SavedResponse)!;
        return saved.Fingerprint == fingerprint
            ? new ApiResponse(saved.Status, saved.Body ?? throw ApiProblemFactory.CreateAlreadyApplied())
            {
                Progress = saved.Progress,
            }
            : throw ApiProblemFactory.CreateKeyReused(key);
    }
}
