using Gantry.Backup;
using Gantry.Client.Routes;
using Gantry.Host.Restic;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>The API routes for backups.</summary>
internal sealed class BackupRoutes(
    StateStore store,
    BackupOperations backups,
    UpdateBackupSettingsOperation updateSettings,
    BackupStorageProvider storages,
    RepositoryProvider repositories,
    BackupCatalog catalog,
    ServerRuntimeStatus server,
    TimeProvider time
) : IApiRoutes
{
    private const string ArchiveType = "application/octet-stream";

    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(15);

    public void Map(ApiRouteTable routes)
    {
        routes.MapStream(
            BackupApi.List,
            new RouteMetadata(
                AccessLevel.Operate,
                "Returns the scheduled backups that are kept on the manager and in S3."
            )
            {
                Problems = [422, 503],
            },
            ListAsync
        );
        routes.MapStream(
            BackupApi.Download,
            new RouteMetadata(
                AccessLevel.Admin,
                "Returns a new backup of the cluster, encrypted with the recovery key."
            )
            {
                ContentType = ArchiveType,
                Problems = [422],
            },
            DownloadAsync
        );
        routes.MapMutation(
            BackupApi.ExportRecoveryKey,
            new RouteMetadata(
                AccessLevel.Admin,
                "Returns the key that decrypts the cluster's backups, and records that it was exported."
            ),
            ExportKeyAsync
        );
        routes.MapMutation(
            BackupApi.Run,
            new RouteMetadata(
                AccessLevel.Operate,
                "Starts a scheduled backup now. GET /v1/cluster/status shows its result."
            )
            {
                NeedsCurrentState = true,
            },
            request => RequestAsync(request, isDrill: false)
        );
        routes.MapMutation(
            BackupApi.Verify,
            new RouteMetadata(
                AccessLevel.Operate,
                "Starts a test restore of the newest backup now. GET /v1/cluster/status shows its result."
            )
            {
                NeedsCurrentState = true,
            },
            request => RequestAsync(request, isDrill: true)
        );
        routes.MapRead(
            AccessLevel.Operate,
            StackScopedRoleAccess.None,
            BackupApi.GetProgress,
            "Returns how far a requested backup or test restore has come. The response to that request has the query.",
            (http, _) =>
                Task.FromResult(
                    BackupProgress.Read(
                        store.Current,
                        http.GetQueryText("plan") ?? BackupStatus.Cluster,
                        http.GetQueryNumber("request", int.MaxValue) ?? 1
                    )
                ),
            ("plan", "What is backed up or tested (default: the cluster)."),
            ("request", "The number of the request among those for this plan (default: the first).")
        );
        routes.MapMutation(
            BackupApi.RotateRecoveryKey,
            new RouteMetadata(
                AccessLevel.Admin,
                "Replaces the recovery key, and returns the new one. The stored backups get the new key in the background."
            ),
            async request =>
            {
                request.RejectPrecondition("The recovery key");
                request.Announce(
                    ChangeReview.Disruptive(
                        "The recovery key is replaced. Within minutes, the stored backups open only with the new key.",
                        "Downloaded backups still need the old one."
                    )
                );
                return new RecoveryKeyItem(await backups.RotateKeyAsync(request.Context, request.Aborted));
            }
        );
        routes.MapMutation(
            BackupApi.Configure,
            new RouteMetadata(
                AccessLevel.Admin,
                "Changes the schedules of backups, the retention of cluster backups, and the storage of all."
            ),
            UpdateSettingsAsync
        );
    }

    private async Task ListAsync(HttpContext http, CancellationToken ct)
    {
        var files = (await BackupStorageProvider.ListAsync(storages.Local, store.Current, ct)).ToList();
        var problem = await TryReadStorageAsync(files, ct);
        var state = store.Current;
        files.AddRange(state.GetAll<VolumeBackup>().Select(backup => BackupItemMapper.ToItem(state, backup)));
        var list = new ListResponse<BackupFileItem>(
            [.. files.OrderBy(file => file.CreatedAt).ThenBy(file => file.Location, StringComparer.Ordinal)],
            $"{state.Revision}"
        )
        {
            Missing = problem is null
                ? null
                :
                [
                    new(
                        server.NodeId() is { } id ? state.GetNodeName(id) : "manager",
                        $"{problem} The cluster's backups in S3 are not listed, and those of volumes only as they were last seen."
                    ),
                ],
        };
        await ApiRouteTable.WriteAsync(http, list);
    }

    /// <summary>Adds the files in S3, and brings the list of the backups of volumes up to date.</summary>
    /// <returns>Why S3 cannot be read; null if it can, or is not configured.</returns>
    private async Task<string?> TryReadStorageAsync(List<BackupFileItem> files, CancellationToken ct)
    {
        using var s3 = storages.OpenS3(store.Current);
        try
        {
            if (s3 is not null)
                files.AddRange(
                    await BackupStorageProvider.ListAsync(s3, store.Current, ct).WaitAsync(ListTimeout, time, ct)
                );
        }
        catch (Exception ex) when (ex is BackupException or TimeoutException)
        {
            return ex is BackupException ? ex.Message : $"The storage {s3!.GetLocation("")} does not answer.";
        }

        foreach (var stack in await repositories.ListStacksAsync(ct))
        {
            try
            {
                await catalog.SyncAsync([stack], ct);
            }
            catch (Exception ex) when (ex is ResticException or BackupException { InnerException: ResticException })
            {
                // One damaged repository must not hide the others. Its own backups and checks report it.
            }
        }

        return null;
    }

    private async Task DownloadAsync(HttpContext http, CancellationToken ct)
    {
        var archive = await backups.DownloadAsync(http.Caller.Actor, ct);
        (http.Response.ContentType, http.Response.ContentLength) = (ArchiveType, archive.Bytes.Length);
        await http.Response.Body.WriteAsync(archive.Bytes, ct);
    }

    private async Task<RecoveryKeyItem> ExportKeyAsync(MutatingApiRequest request)
    {
        request.RejectPrecondition("The recovery key");
        request.Announce(
            ChangeReview.Harmless(
                "The recovery key is shown, and counts as saved. It decrypts all backups: keep it outside the cluster, and apart from them."
            )
        );
        var key = request.IsDryRun ? "" : await backups.ExportKeyAsync(request.Actor, request.Aborted);
        return new RecoveryKeyItem(key);
    }

    private async Task<BackupItem> RequestAsync(MutatingApiRequest<RunBackupRequest> request, bool isDrill)
    {
        request.RejectPrecondition("A backup");
        var (name, noPin) = request.ReadBody();
        var item = await backups.RequestAsync(name, isDrill, pins: !noPin, request.Context, request.Aborted);
        if (request.WantsReview)
            request.Announce(
                isDrill
                    ? ChangeReview.Harmless(
                        $"The newest backup of {name} is restored as a test, apart from the data in use."
                    )
                    : BackupReviews.ForRun(store.Current, item.Requested!, pins: !noPin)
            );
        foreach (var plan in item.Requested!.Select(BackupPlanId.Parse))
            request.ReportProgressAt(BackupProgress.CreateRequest(store.Current, isDrill ? plan.ToDrill() : plan));
        return item;
    }

    private async Task<BackupItem> UpdateSettingsAsync(MutatingApiRequest<BackupSettingsRequest> request)
    {
        request.RejectPrecondition("The backup configuration");
        var settings = request.ReadBody();
        if (request.WantsReview)
            await updateSettings.CheckReadableAsync(settings, request.Aborted);

        var (item, review) = await updateSettings.RunAsync(settings, request.Context, request.Aborted);
        request.Announce(review);
        return item;
    }
}
