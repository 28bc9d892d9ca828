using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Manager.Changes;

/// <summary>Like <see cref="NextSteps"/>, for volumes, backups, jobs and other work on nodes.</summary>
internal static class DataNextSteps
{
    public static NextStep StopStackFirst(string stack) =>
        new("Stop its stack first", $"gantry stack stop {stack}")
        {
            Action = StackApi.Stop.Bind(stack).ToAction($"Stop {stack}") with { IsPreparation = true },
        };

    public static NextStep ScaleJob(string job) =>
        new("Scale it with", $"gantry service scale {job}=1")
        {
            Action = NextAction.ForPage($"Show {job}", $"services/{job}"),
        };

    public static NextStep ShowRunLog(string job, int run) =>
        new("Read its output with", $"gantry job logs {job} --run {run}")
        {
            Action = NextAction.ForPage("Show the log", $"jobs?job={job}&run={run}"),
        };

    public static NextStep RemoveService(string service) =>
        new("To remove a service", $"gantry service rm {service}")
        {
            Action = NextAction.ForPage($"Show {service}", $"services/{service}"),
        };

    public static NextStep CheckNode(string node) =>
        new("Check it with", $"gantry node inspect {node}")
        {
            Action = NextAction.ForPage($"Show node {node}", $"nodes/{node}"),
        };

    public static NextStep RetryOperation(int id) =>
        new("Try again with", $"gantry operation retry {id}")
        {
            Action = OperationApi.Retry.Bind($"{id}").ToAction("Try again"),
        };

    public static NextStep CancelMove(string volume) =>
        new("Wait for that, or cancel it with", $"gantry volume move {volume} --cancel")
        {
            Action = VolumeApi.CancelMove.Bind(volume).ToAction("Cancel the move") with { IsPreparation = true },
        };

    public static NextStep ResetVolume(string volume) =>
        new("Use the copy, or give the data up first", $"gantry volume reset {volume}")
        {
            Action = VolumeApi.Reset.Bind(volume, new VolumeResetRequest()).ToAction($"Start {volume} empty") with
            {
                IsPreparation = true,
            },
        };

    public static NextStep MoveVolume(string volume) =>
        new("To change the node without losing writes", $"gantry volume move {volume} --to NODE")
        {
            Action = NextAction.ForPage("Show the volumes", "volumes"),
        };

    public static NextStep RestoreBackup(string name) =>
        new("To use a backup instead", $"gantry backup restore {name}")
        {
            Action = NextAction.ForPage("Show the backups", "backups"),
        };

    /// <param name="copies">Their names, separated by spaces.</param>
    public static NextStep RemoveCopies(string volume, string copies) =>
        new("To remove them", $"gantry volume rm {copies}")
        {
            Action = VolumeApi.Remove.Bind(volume).WithQuery("copies", true).ToAction("Remove the copies"),
        };

    public static NextStep ChangeBackupStorage() =>
        new("Change that first with", "gantry backup configure --s3 URL")
        {
            Action = NextAction.ForPage("Show the backups", "backups"),
        };

    public static NextStep ForceRestoreConfirmation() =>
        new("If they are gone, confirm with", "gantry cluster confirm-restore --force")
        {
            Action = BackupApi
                .ConfirmRestore.Bind(new ConfirmRestoreRequest(Force: true))
                .ToAction("Confirm without them"),
        };

    public static NextStep ResumeCopy() =>
        new("Resume it with", "gantry cluster resume-copy")
        {
            Action = BackupApi.ResumeCopy.ToAction("Resume the copy") with { IsPreparation = true },
        };
}
