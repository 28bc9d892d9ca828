using Microsoft.Win32.SafeHandles;

namespace Gantry.SystemTests.Testing;

/// <summary>Keeps a kernel namespace open, so that its number is not reused.</summary>
internal sealed class HeldNamespace : IDisposable
{
    private readonly SafeFileHandle _file;

    private HeldNamespace(SafeFileHandle file, string id)
    {
        _file = file;
        Id = id;
    }

    /// <summary>The namespace ID, as shown in <c>/proc/PID/ns</c>.</summary>
    public string Id { get; }

    /// <summary>The file by which other processes enter the namespace.</summary>
    public string Path => $"/proc/{Environment.ProcessId}/fd/{_file.DangerousGetHandle()}";

    /// <returns>Null if the process has exited or is still in the tests' namespace.</returns>
    public static HeldNamespace? FromMounts(int pid)
    {
        try
        {
            var file = File.OpenHandle($"/proc/{pid}/ns/mnt", share: FileShare.ReadWrite);
            var id = new FileInfo($"/proc/self/fd/{file.DangerousGetHandle()}").LinkTarget;
            if (id is not null && id != HostProcesses.GetNamespace("mnt", Environment.ProcessId))
                return new HeldNamespace(file, id);
            file.Dispose();
            return null;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public void Dispose() => _file.Dispose();
}
