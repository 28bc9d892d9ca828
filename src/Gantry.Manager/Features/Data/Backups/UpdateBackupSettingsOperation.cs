using System.Text.Json;
using Gantry.Backup;
using Gantry.Backup.Storage;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Events;
using Gantry.Model.Jobs;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>Changes the schedule, the retention and the S3 storage of backups.</summary>
internal sealed class UpdateBackupSettingsOperation(StateStore store, DataKeyCipher cipher, TimeProvider time)
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(30);

    /// <remarks>A dry run validates the request, but does not contact the S3 server.</remarks>
    public async Task<(BackupItem Item, ChangeReview Review)> RunAsync(
        BackupSettingsRequest request,
        RequestContext call,
        CancellationToken ct
    )
    {
        if (
            (
                ValidateSchedule(request)
                ?? ValidateS3(request)
                ?? (call.IsDryRun ? null : await ProbeAsync(request, writes: true, ct))
            ) is
            { } problem
        )
            throw ApiProblemFactory.CreateRefused(problem);
        return await store.UpdateAsync(
            tx => (Apply(tx, request, call.Actor), BackupReviews.ForSettings(tx.Base, tx.State)),
            call.IsDryRun,
            ct
        );
    }

    /// <summary>Tests the address and the access key of the storage, without writing to it.</summary>
    /// <exception cref="ApiProblemException">It cannot be listed.</exception>
    public async Task CheckReadableAsync(BackupSettingsRequest request, CancellationToken ct)
    {
        if ((ValidateS3(request) ?? await ProbeAsync(request, writes: false, ct)) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);
    }

    private static string? ValidateS3(BackupSettingsRequest request) =>
        request switch
        {
            { S3: null, Credentials: null } => null,
            { RemoveS3: true } => "S3 cannot be set and removed at the same time.",
            { S3: null } or { Credentials: null } => "The S3 location and its credentials must be set together.",
            { Credentials.SessionToken.Length: > 0 } =>
                "This S3 access key has a session token, so it will expire. Use a permanent key for scheduled backups.",
            _ => request.S3.Validate(),
        };

    private string? ValidateSchedule(BackupSettingsRequest request)
    {
        if (request.Keep < 1)
            return "Keep at least 1 backup. To stop scheduled backups, set the schedule to 'off'.";
        if (request.UploadBytesPerSecond is < 1024 and not 0)
            return "The rate limit must be at least 1 KiB a second, or 0 for none.";
        return ValidateSchedule(request.Schedule) ?? ValidateSchedule(request.VolumeSchedule);
    }

    private string? ValidateSchedule(string? schedule) =>
        schedule is not (null or BackupSettings.Off)
        && CronSchedule.TryParse(schedule, timeZone: null)?.GetNextOccurrence(time.GetUtcNow()) is null
            ? $"'{schedule}' is not a valid schedule. Use a cron expression such as '0 3 * * *', @hourly, @daily, or off."
            : null;

    /// <returns>Why backups would fail in the requested storage; null if they would not.</returns>
    private async Task<string?> ProbeAsync(BackupSettingsRequest request, bool writes, CancellationToken ct)
    {
        if (request is not { S3: { } location, Credentials: { } credentials })
            return null;
        using var s3 = new S3BackupStorage(location, credentials);
        using var timeoutCts = new CancellationTokenSource(ProbeTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        var (folder, token) = ($"{store.Current.Settings.ClusterId}", linkedCts.Token);
        try
        {
            if (writes)
                await s3.WriteAsync($"{folder}/probe", stream => stream.WriteAsync(new byte[1], token).AsTask(), token);
            await s3.ListAsync(folder, token);
            if (writes)
                await s3.DeleteAsync($"{folder}/probe", token);
            return null;
        }
        catch (BackupException ex)
        {
            return ex.Message;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return $"The manager got no response from {location.Endpoint} within {ProbeTimeout.TotalSeconds:0} s. Check the endpoint URL.";
        }
    }

    private static List<string>? Compare(BackupSettings old, BackupSettings next) =>
        EventDifference.FromSettings(
            ("schedule", old.Schedule ?? "hourly", next.Schedule ?? "hourly"),
            ("keep", $"{old.Keep}", $"{next.Keep}"),
            ("volumes", old.GetVolumeSchedule() ?? "off", next.GetVolumeSchedule() ?? "off"),
            ("S3", old.S3?.Url, next.S3?.Url),
            ("bytes a second", $"{old.UploadBytesPerSecond}", $"{next.UploadBytesPerSecond}")
        );

    private BackupItem Apply(Transaction tx, BackupSettingsRequest request, Actor actor)
    {
        var settings = tx.State.GetBackupSettings();
        settings = settings with
        {
            Schedule = request.Schedule ?? settings.Schedule,
            Keep = request.Keep ?? settings.Keep,
            VolumeSchedule = request.VolumeSchedule ?? settings.VolumeSchedule,
            UploadBytesPerSecond =
                request.UploadBytesPerSecond == 0
                    ? null
                    : request.UploadBytesPerSecond ?? settings.UploadBytesPerSecond,
        };
        if (request.RemoveS3)
            settings = settings with { S3 = null, SealedCredentials = null };
        if (request.Credentials is { } credentials)
            settings = settings with
            {
                S3 = request.S3,
                SealedCredentials = cipher.Seal(
                    JsonSerializer.SerializeToUtf8Bytes(credentials, ApiJsonContext.Default.S3Credentials)
                ),
            };
        tx.Put(settings);
        var plan = BackupPlan.CreateForCluster(tx.State);
        tx.AddEvent(
            actor.CreateEvent(
                time.GetUtcNow(),
                BackupEventType.Configured,
                $"{actor} configured backups: schedule {plan.Schedule}, keep {settings.Keep}, volumes {settings.GetVolumeSchedule() ?? "off"}, S3 {settings.S3?.Url ?? "off"}."
            ) with
            {
                Difference = Compare(tx.Base.GetBackupSettings(), settings),
            }
        );
        return BackupItemMapper.ToItem(tx.State, plan, time.GetUtcNow());
    }
}
