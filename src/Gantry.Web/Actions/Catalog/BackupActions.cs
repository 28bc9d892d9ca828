using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Users;
using static Gantry.Web.Actions.CommandLine;

namespace Gantry.Web.Actions.Catalog;

/// <summary>Backups and restores.</summary>
public static class BackupActions
{
    public static UserAction ShowKey =>
        new("Show recovery key", "Show recovery key", $"gantry backup key", () => BackupApi.ExportRecoveryKey)
        {
            Needs = Role.Admin,
        };

    public static UserAction ResumeCopy =>
        new("Resume", "Resume the copy", $"gantry cluster resume-copy", () => BackupApi.ResumeCopy)
        {
            Needs = Role.Admin,
        };

    public static UserAction ConfirmRestore =>
        new("Confirm the restore", "Confirm the restore", $"gantry cluster confirm-restore", () =>
            BackupApi.ConfirmRestore.Bind(new())
        )
        {
            Needs = Role.Admin,
        };

    public static UserAction StopUploads =>
        new("Stop uploads", "Stop uploads of backups", $"gantry backup configure --s3 off", () =>
            BackupApi.Configure.Bind(new(RemoveS3: true))
        )
        {
            Needs = Role.Admin,
        };

    public static UserAction UploadTo(S3Address storage, S3Credentials credentials) =>
        new(
            "Save",
            $"Upload backups to {storage.Url}",
            $"gantry backup configure --s3 {storage.Url:URL}{Option("--endpoint-url", storage.Endpoint)}",
            () => BackupApi.Configure.Bind(new(S3: storage, Credentials: credentials))
        )
        {
            Needs = Role.Admin,
        };

    /// <param name="name"><c>cluster</c>, a stack or a service.</param>
    public static UserAction Run(string name) =>
        new("Back up now", $"Back up now: {name}", $"gantry backup run {name}", () => BackupApi.Run.Bind(new(name)))
        {
            Needs = Role.Operator,
        };

    public static UserAction Verify(string name) =>
        new("Test", $"Test: {name}", $"gantry backup verify {name}", () => BackupApi.Verify.Bind(new(name)))
        {
            Needs = Role.Operator,
        };

    public static UserAction Restore(RestoreBackupRequest restore) =>
        new(
            "Restore",
            restore.As is null ? $"Restore {restore.Target}" : $"Restore {restore.Target} as {restore.As}",
            $"gantry backup restore {restore.Target}{Option("--at", $"{restore.At:O}")}{Option("--as", restore.As)}{Option("--path", restore.Path)}",
            () => BackupApi.Restore.Bind(restore)
        )
        {
            Needs = Role.Operator,
        };

    public static UserAction LoadDump(BackupFileItem item, string command) =>
        new("Load dump", $"Load a dump into {item.Name}", Command: null, () =>
            BackupApi.LoadDump.Bind(item.Backup!.Id, new(command))
        )
        {
            Needs = Role.Operator,
        };

    public static UserAction Pin(string id) => Create(id, "Pin", "pin", Role.Operator, BackupApi.Pin);

    public static UserAction Unpin(string id) => Create(id, "Unpin", "unpin", Role.Admin, BackupApi.Unpin);

    public static UserAction AcceptShrink(string id) =>
        Create(id, "Accept shrink", "accept-shrink", Role.Operator, BackupApi.AcceptShrink);

    public static UserAction Delete(string id) => Create(id, "Delete", "rm", Role.Admin, BackupApi.Remove);

    private static UserAction Create(
        string id,
        string verb,
        string subcommand,
        Role role,
        ApiRoute<BackupFileItem> route
    ) => new(verb, $"{verb} {id}", $"gantry backup {subcommand} {id}", () => route.Bind(id)) { Needs = role };
}
