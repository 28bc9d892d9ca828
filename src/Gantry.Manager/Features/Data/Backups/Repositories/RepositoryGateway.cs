using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json;
using Gantry.Backup;
using Gantry.Backup.Storage;
using Gantry.Host.Restic;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Transport;
using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gantry.Manager.Features.Data.Backups.Repositories;

/// <summary>
/// Gives a node access to a repository for one call. A worker gets no access key, but restic's REST protocol, version 2
/// (source: its manual, "REST Backend"): the node can add files to it, and can delete or change none but locks.
/// </summary>
internal sealed class RepositoryGateway(
    RepositoryProvider repositories,
    FolderBackupStorage storage,
    ResticProgram program,
    ServerRuntimeStatus server
) : IApiRoutes
{
    public const string StoreFailure = "The manager could not store the backup.";

    /// <summary>restic's packs have about 16 MiB.</summary>
    private const long MaxFileBytes = 256 << 20;

    private readonly ConcurrentDictionary<Grant, bool> _grants = new();

    public void Map(ApiRouteTable routes)
    {
        foreach (
            var (node, access) in ((string, AccessLevel)[])
                [("{node}", AccessLevel.Node), (RepositoryGatewayPath.LocalNode, AccessLevel.Admin)]
        )
            routes.MapUndeclared(
                $"/v1/link/{node}/repositories/{{repository}}/{{type}}/{{file?}}",
                new RouteMetadata(access, "Serves a repository to restic, while the node makes or restores a backup."),
                ServeAsync,
                HttpMethods.Get,
                HttpMethods.Head,
                HttpMethods.Post,
                HttpMethods.Delete
            );
        routes.MapWorkerRoute(
            HttpMethods.Get,
            "/v1/link/{node}/restic/{architecture}",
            AccessLevel.Node,
            "Returns the restic program, for a node that has none.",
            SendProgramAsync
        );
    }

    /// <summary>Runs a command that uses a repository on a node.</summary>
    /// <exception cref="NodeOperationException">The command failed, or the node cannot reach the repository.</exception>
    public async Task<T> CallAsync<T>(
        NodeOperationAttempt attempt,
        BackupRepository repository,
        NodeId node,
        bool isWritable,
        Func<RepositoryAccess, NodeCommand<T>> createCommand,
        CancellationToken ct
    )
    {
        if (FindProblem(attempt.State, repository, node) is { } problem)
            throw new NodeOperationException(problem);
        var access = repositories.GetAccess(repository);
        if (IsDirect(attempt.State, repository, node))
            return await SendAsync(access);

        using var open = await repositories.OpenAsync(repository, ct);
        var grant = new Grant(node, open, isWritable);
        _grants[grant] = true;
        try
        {
            return await SendAsync(access with { NameOnLeader = repository.Name, Credentials = null });
        }
        catch (NodeOperationException ex) when (grant.Problem is not null)
        {
            // restic shows only the status of a response.
            throw new NodeOperationException($"{StoreFailure} {grant.Problem}", ex);
        }
        finally
        {
            _grants.TryRemove(grant, out _);
        }

        async Task<T> SendAsync(RepositoryAccess given)
        {
            var result = await attempt.SendAsync(node, createCommand(given), ct);
            await attempt.ReportAsync(progress: null, ct);
            return result;
        }
    }

    /// <returns>Why the node cannot reach the repository; null if it can.</returns>
    public string? FindProblem(Snapshot state, BackupRepository repository, NodeId node) =>
        repositories.CanOpen(repository) || repository.Manager == node
            ? null
            : RepositoryProvider.DescribeOtherManager(state, repository);

    // A manager has all keys anyway.
    private bool IsDirect(Snapshot state, BackupRepository repository, NodeId node) =>
        repository.S3 is null ? !repositories.CanOpen(repository) : state.Find(node) is { IsManager: true };

    private static bool MayChange(string method, string type) =>
        HttpMethods.IsPost(method) ? type != OpenRepository.Keys : type == OpenRepository.Locks;

    /// <returns>Null for the list of all files of a type.</returns>
    private static string? FindPath(string folder, string type, string? name)
    {
        if (type == "config" && name is null)
            return folder;
        var isKnownType =
            type is "data" or "index" or OpenRepository.Keys or OpenRepository.Locks or OpenRepository.Snapshots;
        var isHash = name is { Length: 2 * SHA256.HashSizeInBytes } && name.All(char.IsAsciiHexDigitLower);
        if (!isKnownType || !(name is null || isHash))
            throw ApiProblemFactory.CreateNotFound("A repository has no such file.");
        return name is null ? null : Path.Join(folder, type == "data" ? name[..2] : null, name);
    }

    private static async Task WriteListAsync(
        HttpResponse response,
        IReadOnlyList<StoredBackup> files,
        CancellationToken ct
    )
    {
        response.ContentType = "application/vnd.x.restic.rest.v2";
        await using var json = new Utf8JsonWriter(response.BodyWriter);
        json.WriteStartArray();
        foreach (var file in files)
        {
            json.WriteStartObject();
            json.WriteString("name", Path.GetFileName(file.Path));
            json.WriteNumber("size", file.Bytes);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        await json.FlushAsync(ct);
    }

    private async Task SendProgramAsync(HttpContext http, CancellationToken ct)
    {
        if (
            http.GetRouteText("architecture") != $"{RuntimeInformation.ProcessArchitecture}"
            || await program.FindAsync(ct) is not { } path
        )
            throw ApiProblemFactory.CreateNotFound("The leader has no restic for this node.");
        await using var file = File.OpenRead(path);
        await file.CopyToAsync(http.Response.Body, ct);
    }

    private Grant GetGrant(HttpContext http)
    {
        var (node, repository) = (http.Caller.Node ?? server.NodeId(), http.GetRouteText("repository"));
        return _grants
            .Keys.Where(g => g.Node == node && g.Repository.Record.Name == repository)
            .MaxBy(g => g.IsWritable)
            ?? throw ApiProblemFactory.CreateForbidden("This node has no work for that repository.");
    }

    private async Task ServeAsync(HttpContext http, CancellationToken ct)
    {
        var method = http.Request.Method;
        var (type, name) = (http.GetRouteText("type"), http.Request.RouteValues["file"] as string);
        var grant = GetGrant(http);
        var folder = $"{grant.Repository.Folder}/{type}";
        var path = FindPath(folder, type, name);
        var s3 = grant.Repository.Storage as S3BackupStorage;
        var target = (IBackupStorage?)s3 ?? storage;
        if (HttpMethods.IsGet(method) || HttpMethods.IsHead(method))
            await (
                path is null ? WriteListAsync(http.Response, await target.ListAsync(folder, ct), ct)
                : s3 is null ? SendFileAsync(http, path, ct)
                : SendObjectAsync(http, s3, path, ct)
            );
        else if (!grant.IsWritable || name is null || !MayChange(method, type))
            throw ApiProblemFactory.CreateForbidden("A node can only add to a repository.");
        else
            await (
                HttpMethods.IsPost(method)
                    ? ReceiveFileAsync(http, grant, target, path!, ct)
                    : target.DeleteAsync(path!, ct)
            );
    }

    private async Task SendFileAsync(HttpContext http, string path, CancellationToken ct)
    {
        if (!File.Exists(storage.GetLocation(path)))
            throw ApiProblemFactory.CreateNotFound("The repository has no such file.");
        await TypedResults.Stream(await storage.OpenAsync(path, ct), enableRangeProcessing: true).ExecuteAsync(http);
    }

    private static async Task SendObjectAsync(HttpContext http, S3BackupStorage s3, string path, CancellationToken ct)
    {
        var part = await s3.FindPartAsync(path, http.Request.Headers.Range, ct)
            ?? throw ApiProblemFactory.CreateNotFound("The repository has no such file.");
        await using var content = part.Content;
        http.Response.ContentLength = part.Bytes;
        if (part.Range is { } range)
            (http.Response.StatusCode, http.Response.Headers.ContentRange) = (
                StatusCodes.Status206PartialContent,
                range
            );
        if (HttpMethods.IsGet(http.Request.Method))
            await content.CopyToAsync(http.Response.Body, ct);
    }

    // The name is the hash of the content, so an upload can replace a file only with itself.
    private static async Task ReceiveFileAsync(
        HttpContext http,
        Grant grant,
        IBackupStorage target,
        string path,
        CancellationToken ct
    )
    {
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
            limit.MaxRequestBodySize = MaxFileBytes;
        try
        {
            await target.WriteAsync(path, CopyAsync, ct);
        }
        catch (BackupException ex) when (!http.RequestAborted.IsCancellationRequested)
        {
            // restic does not retry this status.
            throw ApiProblemFactory.CreateForbidden(grant.Problem = ex.Message);
        }

        async Task CopyAsync(Stream file)
        {
            using var hash = SHA256.Create();
            await using (
                var hashing = new CryptoStream(http.Request.Body, hash, CryptoStreamMode.Read, leaveOpen: true)
            )
                await hashing.CopyToAsync(file, bufferSize: 1 << 18, ct);
            if (Convert.ToHexStringLower(hash.Hash ?? []) != Path.GetFileName(path))
                throw ApiProblemFactory.CreateInvalidRequest("The content of the file does not match its name.");
        }
    }

    private sealed class Grant(NodeId node, OpenRepository repository, bool isWritable)
    {
        public NodeId Node => node;

        public OpenRepository Repository => repository;

        public bool IsWritable => isWritable;

        /// <summary>Why a file could not be stored; null if all were.</summary>
        public string? Problem { get; set; }
    }
}
