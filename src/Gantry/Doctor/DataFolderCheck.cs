using Gantry.Cli.Output;

namespace Gantry.Doctor;

/// <summary>Checks the machine's role by its data folder, and the folder's permissions. Pure.</summary>
internal static class DataFolderCheck
{
    private const UnixFileMode NonOwnerPermissions =
        UnixFileMode.GroupRead
        | UnixFileMode.GroupWrite
        | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead
        | UnixFileMode.OtherWrite
        | UnixFileMode.OtherExecute;

    public static IEnumerable<DoctorCheck> Evaluate(DataFolderProbeResult folder, bool isRoot)
    {
        yield return CheckRole(folder);
        yield return CheckMode(folder);
        if (!isRoot)
            yield return DoctorCheck.Warn(
                "user",
                "Not running as root, so some processes and the content of the data directory may not be visible.",
                "sudo gantry doctor"
            );
    }

    private static DoctorCheck CheckRole(DataFolderProbeResult folder) =>
        folder switch
        {
            { Problem: { } problem } => DoctorCheck.Fail(
                "role",
                problem,
                "Restore the data directory from a backup, or follow the instructions in the message."
            ),
            { HasServer: true, HasNode: true, IsReplicated: false } => DoctorCheck.Warn(
                "role",
                $"{folder.Path} is used by both a server and a worker.",
                "Give the server and the worker different data directories (--data-dir), or stop the worker: a server already includes one."
            ),
            { HasServer: true } => DoctorCheck.Pass("role", $"server, with data in {folder.Path}"),
            { HasNode: true } => DoctorCheck.Pass("role", $"worker, with data in {folder.Path}"),
            { IsReadable: false } => DoctorCheck.Warn(
                "role",
                $"Cannot read {folder.Path}.",
                "Run as root: sudo gantry doctor"
            ),
            _ => DoctorCheck.Pass("role", $"not set up yet: {folder.Path} has no data of a server or worker"),
        };

    private static DoctorCheck CheckMode(DataFolderProbeResult folder)
    {
        if (folder.Mode is not { } mode)
            return DoctorCheck.Pass("data directory", "does not exist yet, will be created at the first start");
        return (mode & NonOwnerPermissions) == UnixFileMode.None
            ? DoctorCheck.Pass("data directory", $"mode {FormatOctal(mode)}")
            : DoctorCheck.Fail(
                "data directory",
                $"{folder.Path} has mode {FormatOctal(mode)}: other users can read keys and state.",
                $"chmod 700 {folder.Path}"
            );
    }

    private static string FormatOctal(UnixFileMode mode) =>
        "0" + Convert.ToString((int)mode & 0x1ff, 8).PadLeft(3, '0');
}
