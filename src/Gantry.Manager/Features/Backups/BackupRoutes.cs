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
            "/v1/backups",
            new RouteMetadata(
                AccessLevel.Operate,
                "Returns the scheduled backups that are kept on the manager and in S3."
            )
            {
                Response = typeof(ListResponse<BackupFileItem>),
                Problems = [422, 503],
            },
            ListAsync
        );
        routes.MapStream(
            "/v1/backups/archive",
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
            HttpMethods.Post,
            "/v1/backups/recovery-key",
            new RouteMetadata(
                AccessLevel.Admin,
                "Returns the key that decrypts the cluster's backups, and records that it was exported."
            )
            {
                Response = typeof(RecoveryKeyItem),
            },
            ExportKeyAsync
        );
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/backups/run",
            new RouteMetadata(
                AccessLevel.Operate,
                "Starts a scheduled backup now. GET /v1/cluster/status shows its result."
            )
            {
                Request = typeof(RunBackupRequest),
                Response = typeof(BackupItem),
                NeedsCurrentState = true,
            },
            RunAsync
        );
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/backups/settings",
            new RouteMetadata(
                AccessLevel.Admin,
                "Changes the schedule and retention of cluster backups, and the S3 storage of all backups."
            )
            {
                Request = typeof(BackupSettingsRequest),
                Response = typeof(BackupItem),
            },
            UpdateSettingsAsync
        );
    }

    private async Task ListAsync(HttpContext http, CancellationToken ct)
    {
        var state = store.Current;
        var files = await storages.ListAsync(state, ct);
        await ApiRouteTable.WriteAsync(
            http,
            new ListResponse<BackupFileItem>(files, $"{state.Revision}"),
            ApiJsonContext.Default.ListResponseBackupFileItem
        );
    }

    private async Task DownloadAsync(HttpContext http, CancellationToken ct)
    {
        var archive = await backups.DownloadAsync(http.Caller.Actor, ct);
        (http.Response.ContentType, http.Response.ContentLength) = (ArchiveType, archive.Bytes.Length);
        await http.Response.Body.WriteAsync(archive.Bytes, ct);
    }

    private async Task<ApiResponse> ExportKeyAsync(MutatingApiRequest request)
    {
        request.RejectPrecondition("The recovery key");
        var key = request.IsDryRun ? "" : await backups.ExportKeyAsync(request.Actor, request.Aborted);
        return ApiResponse.FromJson(new RecoveryKeyItem(key), ApiJsonContext.Default.RecoveryKeyItem);
    }

    private async Task<ApiResponse> RunAsync(MutatingApiRequest request)
    {
        request.RejectPrecondition("A backup");
        var name = request.Read(ApiJsonContext.Default.RunBackupRequest).Name;
        return ToResponse(await backups.RequestAsync(name, request.Actor, request.IsDryRun, request.Aborted));
    }

    private async Task<ApiResponse> UpdateSettingsAsync(MutatingApiRequest request)
    {
        request.RejectPrecondition("The backup configuration");
        var settings = request.Read(ApiJsonContext.Default.BackupSettingsRequest);
        return ToResponse(await updateSettings.RunAsync(settings, request.Actor, request.IsDryRun, request.Aborted));
    }

    private ApiResponse ToResponse(ObjectChangeOutcome<BackupPlan> outcome) =>
        ApiResponse.FromJson(
            ChangeResponseMapper.GetResultOrThrow(outcome).ToItem(clock.Wall.GetUtcNow()),
            ApiJsonContext.Default.BackupItem
        );
}
