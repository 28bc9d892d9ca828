using System.Text;
using Gantry.Host.Files;
using Gantry.Model.Backups;
using Gantry.Model.Nodes;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Volumes.Backups;

/// <summary>Saves the output of a dump command in a file.</summary>
/// <remarks>In a pipe to restic, the part that a killed worker has written would look like a whole dump.</remarks>
internal sealed class DumpWriter(IEngine engine, ContainerPauser pauser)
{
    private const int MaxErrorLength = 500;

    // A drill reads the file as the user of its image.
    private const UnixFileMode ReadableByAll = (UnixFileMode)0b110_100_100;
    private const UnixFileMode SearchableByAll = (UnixFileMode)0b111_101_101;

    /// <exception cref="InvalidDataException">The command has failed, or has written nothing.</exception>
    public async Task WriteAsync(DumpCommand dump, string folder, CancellationToken ct)
    {
        Directory.CreateDirectory(folder).UnixFileMode = SearchableByAll;
        await using var file = File.Create(Path.Combine(folder, BackupSnapshot.DumpFile));
        File.SetUnixFileMode(file.SafeFileHandle, ReadableByAll);
        var (output, errors) = (new DiskReserveStream(file, new DriveInfo(folder), DiskBudget.Background), "");

        var request = new CreateExecRequest(dump.Command) { AttachStdout = true, AttachStderr = true };
        var exec = await pauser.CreateExecAsync(dump.ContainerId, request, ct);
        await using (var session = await engine.Execs.StartAsync(exec, tty: false, ct))
        {
            await foreach (var part in session.ReadOutputAsync(ct))
            {
                // The engine reports a command that cannot start as its output.
                if (
                    part.Source == OutputStreamType.StandardError
                    || (file.Length == 0 && part.Bytes.Span.StartsWith("OCI runtime exec failed"u8))
                )
                    errors = string.Concat(
                        (errors + Encoding.UTF8.GetString(part.Bytes.Span)).TakeLast(MaxErrorLength)
                    );
                else
                    await output.WriteAsync(part.Bytes, ct);
            }
        }

        errors = errors.ReplaceLineEndings(" ").Trim();
        if ((await engine.Execs.InspectAsync(exec, ct)).ExitCode is not 0 and var code)
            throw new InvalidDataException(
                $"The dump command failed with exit code {code?.ToString(provider: null) ?? "unknown"}. {errors}".Trim()
            );
        if (file.Length == 0)
            throw new InvalidDataException($"The dump command wrote nothing to its standard output. {errors}".Trim());
    }
}
