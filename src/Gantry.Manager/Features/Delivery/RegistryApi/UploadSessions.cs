using System.Collections.Concurrent;
using System.Security.Cryptography;
using Gantry.Manager.BlobStorage;
using Gantry.Model.Nodes;

namespace Gantry.Manager.Features.Delivery.RegistryApi;

/// <summary>
/// The uploads that wait for their client's next request. A request takes its upload out, so no two requests ever write
/// to one. Uploads end with the leader's term, and clients then begin again.
/// </summary>
internal sealed class UploadSessions(BlobStore blobs, PushLeases leases, TimeProvider time) : IDisposable
{
    /// <summary>Each upload has an open file.</summary>
    private const int MaxWaiting = 1_000;

    private readonly ConcurrentDictionary<
        (string Repository, string Id),
        (UploadSession Session, long Since)
    > _waiting = new();

    /// <summary>Begins an upload. The caller must <see cref="Return"/> or <see cref="Close"/> it.</summary>
    /// <exception cref="RegistryException">Too many uploads are open.</exception>
    public UploadSession Open(string repository)
    {
        if (_waiting.Count >= MaxWaiting)
            throw new RegistryException(
                429,
                RegistryErrorCode.TooManyRequests,
                $"{MaxWaiting} uploads are open. Retry when they have finished or expired."
            );
        var session = new UploadSession(
            repository,
            RandomNumberGenerator.GetHexString(32, true),
            blobs.CreateWriter(DiskBudget.Background)
        );
        leases.BeginUpload(repository);
        return session;
    }

    /// <summary>Continues an upload. The caller must <see cref="Return"/> or <see cref="Close"/> it.</summary>
    /// <exception cref="RegistryException">There is no such upload, or another request has it.</exception>
    public UploadSession Take(string repository, string id) =>
        _waiting.TryRemove((repository, id), out var waiting)
            ? waiting.Session
            : throw new RegistryException(
                404,
                RegistryErrorCode.BlobUploadUnknown,
                "The upload has failed or expired, or the leading manager has changed. Push the image again."
            );

    public void Return(UploadSession session) =>
        _waiting[(session.Repository, session.Id)] = (session, time.GetTimestamp());

    /// <summary>Ends an upload, and deletes its file unless it was committed.</summary>
    public void Close(UploadSession session)
    {
        session.Writer.Dispose();
        leases.EndUpload(session.Repository);
    }

    /// <summary>Ends the uploads whose client has sent no request for this long.</summary>
    public void CloseIdle(TimeSpan timeout)
    {
        foreach (var entry in _waiting)
        {
            if (time.GetElapsedTime(entry.Value.Since) >= timeout && _waiting.TryRemove(entry))
                Close(entry.Value.Session);
        }
    }

    public void Dispose() => CloseIdle(TimeSpan.Zero);
}

/// <summary>The upload of one blob, which can take several requests.</summary>
internal sealed record UploadSession(string Repository, string Id, BlobWriter Writer);
