using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Backups;

/// <summary>The API routes for backups.</summary>
internal sealed class BackupRoutes(
    StateStore store,
    MonotonicClock clock,
    BackupOperations backups,
    UpdateBackupSettingsOperation updateSettings,
    BackupStorageProvider storages
) : IApiRoutes
{
    private const string ArchiveType = "application/octet-stream";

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
            RunAsync
        );
        routes.MapMutation(
            BackupApi.Configure,
            new RouteMetadata(
                AccessLevel.Admin,
                "Changes the schedule and retention of cluster backups, and the S3 storage of all backups."
            ),
            UpdateSettingsAsync
        );
    }

    private async Task ListAsync(HttpContext http, CancellationToken ct)
    {
        var state = store.Current;
        var files = await storages.ListAsync(state, ct);
        await ApiRouteTable.WriteAsync(http, new ListResponse<BackupFileItem>(files, $"{state.Revision}"));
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
        var key = request.IsDryRun ? "" : await backups.ExportKeyAsync(request.Actor, request.Aborted);
        return new RecoveryKeyItem(key);
    }

    private async Task<BackupItem> RunAsync(MutatingApiRequest<RunBackupRequest> request)
    {
        request.RejectPrecondition("A backup");
        var name = request.ReadBody().Name;
        return ToResponse(await backups.RequestAsync(name, request.Context, request.Aborted));
    }

    private async Task<BackupItem> UpdateSettingsAsync(MutatingApiRequest<BackupSettingsRequest> request)
    {
        request.RejectPrecondition("The backup configuration");
        var settings = request.ReadBody();
        return ToResponse(await updateSettings.RunAsync(settings, request.Context, request.Aborted));
    }

    private BackupItem ToResponse(BackupPlan plan) => plan.ToItem(clock.Wall.GetUtcNow());
}
