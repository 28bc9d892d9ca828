using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Gantry.Host.Files;
using Gantry.Model.NodeOperations;
using Gantry.Wire;
using Gantry.Worker.Commands;
using Gantry.Worker.Networking;

namespace Gantry.Worker.Upgrades;

/// <summary>Receives, checks, tries and installs a new binary on this node. See decision 0043.</summary>
/// <param name="isHealthy">Checks what the leader cannot see in the state of the node.</param>
/// <param name="beginTrial">Stops this process, and runs the new binary for at most the given time.</param>
/// <param name="endTrial">Stops this process, so that its watchdog starts the installed binary.</param>
internal sealed class NodeUpgrader(
    BinaryPaths paths,
    Func<CancellationToken, Task<bool>> isHealthy,
    Action<TimeSpan> beginTrial,
    Action endTrial,
    TimeProvider time
)
{
    /// <summary>Catches a binary that connects, and then crashes on its first assignments.</summary>
    private static readonly TimeSpan MinHealthyTime = TimeSpan.FromSeconds(3);

    private string? _runningChecksum;
    private long? _healthySince;
    private volatile bool _isStopping;

    /// <summary>Whether the binary is part of a container image, and would return with the next container.</summary>
    public bool IsInImage { get; init; } = Environment.GetEnvironmentVariable("GANTRY_HOST_ROOT") is { Length: > 0 };

    public void AddTo(NodeCommandTable table)
    {
        table.AddStream<NodeCommand.ReceiveBinary>((_, stream, ct) => ReceiveAsync(stream, ct));
        table.Add<NodeCommand.CheckBinary, string>(
            (check, call) => ExplainAsync(CheckAsync(check.Checksum, call.Aborted))
        );
        table.Add<NodeCommand.RunBinary, bool>((run, call) => ExplainAsync(AdvanceAsync(run, call.Aborted)));
    }

    private async Task<T> ExplainAsync<T>(Task<T> step)
    {
        try
        {
            return await step;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException or NetworkingException)
        {
            throw new NodeOperationException($"Cannot replace {paths.Installed}: {ex.Message}", ex);
        }
    }

    private async Task ReceiveAsync(Stream stream, CancellationToken ct)
    {
        var upload = new ChunkedStreamReader(stream);
        NodeUpgradeResult result;
        try
        {
            result = await ExplainAsync(StoreAsync(upload, ct));
        }
        catch (NodeOperationException ex)
        {
            result = new(ex.Message);
        }

        // The manager reads the result only after it has sent the whole file to all nodes.
        await upload.CopyToAsync(Stream.Null, ct);
        await stream.WriteMessageAsync(result, ct);
    }

    private async Task<NodeUpgradeResult> StoreAsync(Stream upload, CancellationToken ct)
    {
        if (IsInImage)
            return new("It runs from the container image. Replace its container instead.");
        if (paths.IsOnTrial || _isStopping)
            return new("It is still trying the binary of an earlier upgrade. Retry in a minute.");
        File.Delete(paths.Failure);
        File.Delete(paths.Trial);
        try
        {
            await using var file = new FileStream(paths.Trial, FileMode.CreateNew, FileAccess.Write);
            await upload.CopyToAsync(file, ct);
            await file.FlushAsync(ct);
            RandomAccess.FlushToDisk(file.SafeFileHandle);
            return new();
        }
        catch
        {
            File.Delete(paths.Trial);
            throw;
        }
    }

    private async Task<string> CheckAsync(string checksum, CancellationToken ct)
    {
        if (!File.Exists(paths.Trial) || await ComputeChecksumAsync(paths.Trial, ct) != checksum)
            throw new NodeOperationException(
                $"{paths.Trial} is missing or has another checksum. Upload the binary again."
            );
        File.SetUnixFileMode(paths.Trial, File.GetUnixFileMode(paths.Installed));
        var run = await SystemTool.TryRunAsync(paths.Trial, ["--version", UpgradeProtocolCheck.Argument], "", ct);
        if (run is { IsOk: true } && run.Output.Trim().Split(' ') is ["gantry", var version])
            return version;
        File.Delete(paths.Trial);
        throw new NodeOperationException(
            $"The file is not a Gantry binary that runs on this machine ({RuntimeInformation.RuntimeIdentifier}). {run?.Errors.Split('\n')[0]}".TrimEnd()
        );
    }

    private async Task<bool> AdvanceAsync(NodeCommand.RunBinary request, CancellationToken ct)
    {
        // The path may already lead to another file than the one that runs.
        _runningChecksum ??= await ComputeChecksumAsync("/proc/self/exe", ct);
        if (_isStopping)
            return false;
        if (_runningChecksum != request.Checksum)
        {
            if (!paths.IsOnTrial)
                await BeginTrialAsync(request, ct);
            return false;
        }

        _healthySince = await isHealthy(ct) ? _healthySince ?? time.GetTimestamp() : null;
        if (_healthySince is not { } since || time.GetElapsedTime(since) < MinHealthyTime)
            return false;
        if (paths.IsOnTrial)
        {
            DurableFile.Move(paths.Trial, paths.Installed);
            _isStopping = true;
            endTrial();
            return false;
        }

        File.Delete(paths.Trial);
        File.Delete(paths.Failure);
        return true;
    }

    private async Task BeginTrialAsync(NodeCommand.RunBinary request, CancellationToken ct)
    {
        if (File.Exists(paths.Failure))
            throw new NodeOperationException(
                $"{await File.ReadAllTextAsync(paths.Failure, ct)} The node runs its old binary again. See its log for the cause."
            );
        await CheckAsync(request.Checksum, ct);

        // Written first, so that a binary that takes the whole machine down is not tried again.
        DurableFile.Write(paths.Failure, "The node was stopped while it tried the new binary."u8);
        _isStopping = true;
        beginTrial(request.TrialTimeout);
    }

    private static async Task<string> ComputeChecksumAsync(string path, CancellationToken ct)
    {
        await using var file = File.OpenRead(path);
        return Convert.ToHexStringLower(await SHA256.HashDataAsync(file, ct));
    }
}
