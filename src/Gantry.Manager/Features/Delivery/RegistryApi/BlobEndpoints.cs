using Gantry.Manager.BlobStorage;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Manager.Transport;
using Gantry.Store;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gantry.Manager.Features.Delivery.RegistryApi;

/// <summary>The endpoints for blobs and their uploads. <see cref="DistributionRoutes"/> has checked the caller's access.</summary>
internal sealed class BlobEndpoints(StateStore store, BlobStore blobs, PushLeases leases, UploadSessions sessions)
{
    public Task SendAsync(HttpContext http, string repository, string digest)
    {
        // A client that pushes does not upload a blob that exists, so the blob must stay until the manifest arrives.
        var isVisible =
            HttpMethods.IsHead(http.Request.Method) && http.Caller.CanPush(repository)
                ? leases.TryHold(repository, digest) is not null
                : leases.IsVisible(repository, digest);
        if (!isVisible)
            throw new RegistryException(
                404,
                RegistryErrorCode.BlobUnknown,
                $"Repository {repository} has no such blob."
            );
        var file = blobs.OpenRead(digest);
        http.Response.Headers[DistributionRoutes.DigestHeader] = digest;
        return TypedResults.Stream(file, enableRangeProcessing: true).ExecuteAsync(http);
    }

    /// <summary>Mounts a blob of another repository, stores a whole blob, or opens an upload.</summary>
    public Task BeginAsync(HttpContext http, string repository, CancellationToken ct)
    {
        if (
            (http.GetQueryText("mount"), http.GetQueryText("from")) is ({ } mounted, { } source)
            && http.Caller.CanPull(source)
            && leases.TryHold(repository, mounted, source) is not null
        )
        {
            WriteCreated(http, repository, mounted);
            return Task.CompletedTask;
        }

        return ReceiveAsync(http, sessions.Open(repository), http.GetQueryText("digest"), ct);
    }

    /// <summary>Appends to an upload, completes it, cancels it, or reports its progress.</summary>
    public async Task ContinueAsync(HttpContext http, string repository, string id, CancellationToken ct)
    {
        var session = sessions.Take(repository, id);
        var range = http.Request.Headers.ContentRange.ToString();
        switch (http.Request.Method)
        {
            case "DELETE":
                sessions.Close(session);
                http.Response.StatusCode = StatusCodes.Status204NoContent;
                break;
            case "GET" or "HEAD":
                Suspend(http, session, StatusCodes.Status204NoContent);
                break;
            case var _
                when range.Length > 0 && !range.StartsWith($"{session.Writer.Length}-", StringComparison.Ordinal):
                Suspend(http, session, StatusCodes.Status416RangeNotSatisfiable);
                throw new RegistryException(
                    416,
                    RegistryErrorCode.BlobUploadInvalid,
                    "The chunk does not begin where the upload ends. See the Range header of this response."
                );
            case var method:
                await ReceiveAsync(http, session, method == "PUT" ? http.GetQueryText("digest") ?? "" : null, ct);
                break;
        }
    }

    /// <param name="digest">The digest of the complete blob; null if more will follow.</param>
    private async Task ReceiveAsync(HttpContext http, UploadSession session, string? digest, CancellationToken ct)
    {
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
            limit.MaxRequestBodySize = null;
        try
        {
            await session.Writer.AppendAsync(http.Request.Body, store.Current.Settings.RegistryMaxBytes, ct);
            if (digest is not null)
                await leases.CommitAsync(session.Repository, session.Writer, digest);
        }
        catch
        {
            sessions.Close(session);
            throw;
        }

        if (digest is null)
        {
            Suspend(http, session, StatusCodes.Status202Accepted);
            return;
        }

        sessions.Close(session);
        WriteCreated(http, session.Repository, digest);
    }

    private void Suspend(HttpContext http, UploadSession session, int status)
    {
        http.Response.StatusCode = status;
        http.Response.Headers.Location = $"{DistributionRoutes.Root}/{session.Repository}/blobs/uploads/{session.Id}";
        http.Response.Headers.Range = $"0-{Math.Max(session.Writer.Length - 1, 0)}";
        http.Response.Headers["Docker-Upload-UUID"] = session.Id;
        sessions.Return(session);
    }

    private static void WriteCreated(HttpContext http, string repository, string digest)
    {
        http.Response.StatusCode = StatusCodes.Status201Created;
        http.Response.Headers.Location = $"{DistributionRoutes.Root}/{repository}/blobs/{digest}";
        http.Response.Headers[DistributionRoutes.DigestHeader] = digest;
    }
}
