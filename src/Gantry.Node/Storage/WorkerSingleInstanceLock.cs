using Gantry.Host.Files;

namespace Gantry.Nodes.Storage;

/// <summary>Held by a worker as long as it runs, so that no second process works on its data folder.</summary>
internal static class WorkerSingleInstanceLock
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <param name="timeout">How long to wait for a process that is exiting.</param>
    /// <exception cref="NodeException">Another process holds the lock, or the folder cannot be written.</exception>
    public static async Task<IDisposable> AcquireAsync(
        string folder,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken ct
    )
    {
        var since = time.GetTimestamp();
        while (true)
        {
            try
            {
                return new FileStream(
                    Path.Combine(folder, "worker.lock"),
                    FileMode.OpenOrCreate,
                    FileAccess.ReadWrite,
                    FileShare.None
                );
            }
            catch (IOException ex) when (!ex.IsLocked())
            {
                throw new NodeException(
                    NodeFailure.Other,
                    $"Cannot write to {folder}: {ex.Message}",
                    "Check the free space, the mount options and the kernel's log (dmesg).",
                    ex
                );
            }
            catch (IOException) when (time.GetElapsedTime(since) < timeout)
            {
                await Task.Delay(RetryDelay, time, ct);
            }
            catch (IOException ex)
            {
                throw new NodeException(
                    NodeFailure.InUse,
                    $"A worker that uses {folder} is already running.",
                    "Stop the worker first, for example with 'systemctl stop gantry-worker'.",
                    ex
                );
            }
        }
    }
}
