using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Gantry.Host.Processes;
using Gantry.Model.Backups;
using Gantry.Model.NodeOperations;

namespace Gantry.Host.Restic;

/// <summary>Runs restic on one repository. All methods throw <see cref="ResticException"/> if it fails.</summary>
/// <param name="WorkFolder">Gets a folder for each run, which is deleted afterwards.</param>
public sealed record ResticClient(string Program, RepositoryAccess Repository, string WorkFolder, TimeProvider Time)
{
    /// <summary>The folder that has the files in the snapshot of a volume. A snapshot of <c>.</c> would lose its owner and mode.</summary>
    public const string DataFolder = "_data";

    private const int MaxErrorLength = 600;

    public bool IsLowPriority { get; init; }

    /// <summary>Called about once a second during a backup or a restore.</summary>
    public Func<TransferProgress, Task> OnProgress { get; init; } = _ => Task.CompletedTask;

    /// <param name="input">The standard input.</param>
    /// <returns>The standard output.</returns>
    public Task<string> RunAsync(IEnumerable<string> arguments, CancellationToken ct, string input = "") =>
        RunAsync(CreateStart(arguments), input, output => output.ReadToEndAsync(ct), ct);

    /// <summary>Saves a folder under its own name.</summary>
    /// <param name="view">Another path of its parent, through which the files are read; null for none.</param>
    /// <returns>The ID of the snapshot.</returns>
    public Task<string> BackUpAsync(string folder, string? view, IEnumerable<string> options, CancellationToken ct)
    {
        var (start, parent) = (
            CreateStart(["backup", .. options, Path.GetFileName(folder)]),
            Path.GetDirectoryName(Path.GetFullPath(folder))
        );
        (start.WorkingDirectory, start.Environment["PWD"]) = (view ?? parent, parent);
        return RunAsync(start, "", output => FollowAsync(output, ct), ct);
    }

    /// <summary>Writes a snapshot into a folder, and checks each file's content.</summary>
    public Task RestoreAsync(string snapshot, string folder, IEnumerable<string> options, CancellationToken ct) =>
        RunAsync(
            CreateStart(["restore", snapshot, "--no-lock", "--sparse", "--target", folder, .. options]),
            "",
            output => FollowAsync(output, ct),
            ct
        );

    /// <summary>Copies one file of a snapshot, or a folder as a tar archive.</summary>
    public Task DumpAsync(string snapshot, string path, Stream to, CancellationToken ct) =>
        RunAsync(
            CreateStart(["dump", "--no-lock", snapshot, $"/{DataFolder}/{path}"]),
            "",
            async output =>
            {
                await output.BaseStream.CopyToAsync(to, ct);
                return "";
            },
            ct
        );

    /// <summary>Returns the paths that only one of two snapshots has, or whose content differs. They begin with a slash.</summary>
    public async Task<HashSet<string>> ListChangesAsync(string before, string after, CancellationToken ct) =>
        [
            .. (await RunAsync(["diff", "--no-lock", before, after], ct))
                .Split('\n')
                .Select(line => Parse(line)?.Path)
                .OfType<string>(),
        ];

    public async Task<List<ResticSnapshot>> ListSnapshotsAsync(CancellationToken ct) =>
        JsonSerializer.Deserialize(
            await RunAsync(["snapshots", "--no-lock"], ct),
            ResticJsonContext.Default.ListResticSnapshot
        ) ?? [];

    private static ResticMessage? Parse(string line)
    {
        try
        {
            return line.StartsWith('{')
                ? JsonSerializer.Deserialize(line, ResticJsonContext.Default.ResticMessage)
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    // The first line has the cause, and the last one what became of the run. Between them are retries.
    private static string DescribeFailure(ProcessResult result)
    {
        var lines = result
            .Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(line => Parse(line) is { } json ? json.Message ?? json.Error?.Message ?? line : line)
            .Select(line => string.Concat(line.Split('\n')[0].Take(MaxErrorLength / 2)).TrimEnd('.'))
            .ToList();
        return $"restic failed with exit code {result.ExitCode}: {string.Join("; ", lines.Take(1).Union(lines.TakeLast(1)))}.";
    }

    /// <returns>The ID of the snapshot that was made, if any.</returns>
    private async Task<string> FollowAsync(StreamReader output, CancellationToken ct)
    {
        var snapshot = "";
        while (await output.ReadLineAsync(ct) is { } line)
        {
            var message = Parse(line);
            snapshot = message?.SnapshotId ?? snapshot;
            if (message is { TotalBytes: > 0 })
                await OnProgress(new TransferProgress(message.BytesDone + message.BytesRestored, message.TotalBytes));
        }

        return snapshot;
    }

    private ProcessStartInfo CreateStart(IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(Program, ["--json", "--option", "s3.bucket-lookup=path", .. arguments]);
        if (Repository.UploadBytesPerSecond is { } limit)
            start.ArgumentList.Insert(0, $"--limit-upload={Math.Max(1, limit / 1024)}");

        ChildProcess.RestrictEnvironment(start, "SSL_CERT_FILE");
        var variables = start.Environment;
        variables["RESTIC_REPOSITORY"] = Repository.Url;
        variables["RESTIC_PASSWORD"] = Repository.Password;
        variables["RESTIC_KEY_HINT"] = Repository.KeyId;
        variables["RESTIC_PROGRESS_FPS"] = "1";
        variables["AWS_ACCESS_KEY_ID"] = Repository.Credentials?.AccessKeyId;
        variables["AWS_SECRET_ACCESS_KEY"] = Repository.Credentials?.SecretAccessKey;
        variables["AWS_SESSION_TOKEN"] = Repository.Credentials?.SessionToken;
        variables["AWS_DEFAULT_REGION"] = Repository.Region;
        variables["TZ"] = "UTC";
        return start;
    }

    private async Task<string> RunAsync(
        ProcessStartInfo start,
        string input,
        Func<StreamReader, Task<string>> readOutput,
        CancellationToken ct
    )
    {
        // A cache that outlives the run would hide damage to the repository from a drill.
        var folder = Directory.CreateDirectory(Path.Combine(WorkFolder, Path.GetRandomFileName()));
        start.Environment["TMPDIR"] = start.Environment["RESTIC_CACHE_DIR"] = folder.FullName;
        try
        {
            using var bytes = new MemoryStream(Encoding.UTF8.GetBytes(input));
            var result = await ChildProcess.StreamAsync(start, bytes, readOutput, IsLowPriority, Time, ct);
            return result.IsOk ? result.Output : throw new ResticException(DescribeFailure(result), result.ExitCode);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
