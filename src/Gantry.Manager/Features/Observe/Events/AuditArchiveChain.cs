using System.IO.Compression;
using Gantry.Model.Events;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Observe.Events;

/// <summary>Keeps the audit events when the other events of their time expire. Pure. See decision 0050.</summary>
internal static class AuditArchiveChain
{
    /// <summary>About 8 MB in memory.</summary>
    public const int MaxRetainedEvents = 250_000;

    public static readonly TimeSpan Retention = TimeSpan.FromDays(400);

    // An archive is written again with each addition, and expires as a whole.
    private const int MaxEvents = 1_000;
    private static readonly TimeSpan MaxSpan = TimeSpan.FromDays(7);

    /// <summary>Archives the audit events of the oldest seal, which the caller removes.</summary>
    /// <param name="rows">The stored events of the seal.</param>
    /// <param name="isIntact">Whether they match the seal.</param>
    public static void Append(
        Transaction tx,
        EventSeal seal,
        IReadOnlyList<EventBatchRow> rows,
        bool isIntact,
        EventSealSigner signer
    )
    {
        var batches = rows.Select(row => row.TryRead())
            .OfType<EventBatch>()
            .Select(batch => batch with { Events = [.. batch.Events.Where(e => e.IsAudited())] })
            .Where(batch => batch.Events.Count > 0)
            .ToList();
        var last = tx.State.GetAll<AuditArchive>().LastOrDefault();
        var archive =
            last is not null && last.Until == seal.After && CanExtend(last, seal, signer)
                ? last
                : new AuditArchive(seal.After, seal.After, 0, seal.Oldest, seal.Oldest, Compress([]), []);
        tx.Put(
            signer.Sign(
                archive with
                {
                    Until = seal.Until,
                    Events = archive.Events + batches.Sum(batch => batch.Events.Count),
                    Newest = seal.Newest,
                    Content = batches.Count == 0 ? archive.Content : Compress([.. Read(archive), .. batches]),
                    WasTampered = archive.WasTampered || !isIntact,
                }
            )
        );
    }

    /// <summary>Removes the archives that are too old, or beyond the limit of events.</summary>
    public static void RemoveExpired(Transaction tx, DateTimeOffset now, EventSealSigner signer)
    {
        if (
            tx.State.EventSeals.FirstOrDefault() is not { } start
            || !signer.IsStart(start)
            || FindExpired(tx.State, now, signer) is not [.., var last] expired
        )
            return;
        expired.ForEach(tx.Remove);
        tx.Put(signer.AsStart(start with { ArchivedAfter = last.Until }));
    }

    private static List<AuditArchive> FindExpired(Snapshot state, DateTimeOffset now, EventSealSigner signer)
    {
        var (archives, newer) = (state.GetAll<AuditArchive>().ToList(), 0L);
        for (var i = archives.Count - 1; i >= 0; i--)
        {
            // Otherwise whoever can write the store could let archives expire early.
            if (!signer.IsSound(archives[i]))
                continue;
            if (newer >= MaxRetainedEvents || archives[i].Newest < now - Retention)
                return archives[..(i + 1)];
            newer += archives[i].Events;
        }

        return [];
    }

    /// <summary>Returns the events of an archive, oldest first.</summary>
    /// <exception cref="InvalidOperationException">The content was changed: check the archive's MAC first.</exception>
    public static List<EventBatch> Read(AuditArchive archive)
    {
        using var text = new MemoryStream();
        using (var brotli = new BrotliStream(new MemoryStream(archive.Content), CompressionMode.Decompress))
            brotli.CopyTo(text);
        var (bytes, batches) = (text.ToArray(), new List<EventBatch>());
        foreach (var line in bytes.AsSpan().Split((byte)'\n'))
        {
            if (bytes[line] is { Length: > 0 } json)
                batches.Add(JsonWithoutDefaults.Read<EventBatch>(json));
        }

        return batches;
    }

    private static bool CanExtend(AuditArchive last, EventSeal seal, EventSealSigner signer) =>
        last.Events < MaxEvents && seal.Newest - last.Oldest < MaxSpan && signer.IsSound(last);

    private static byte[] Compress(List<EventBatch> batches)
    {
        using var content = new MemoryStream();
        using (var brotli = new BrotliStream(content, CompressionLevel.Optimal))
            brotli.Write([.. batches.SelectMany(batch => JsonWithoutDefaults.WriteBytes(batch).Append((byte)'\n'))]);
        return content.ToArray();
    }
}
