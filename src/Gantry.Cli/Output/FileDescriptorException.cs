using System.Runtime.InteropServices;

namespace Gantry.Cli.Output;

/// <summary>A system call on a file descriptor failed.</summary>
/// <param name="error">The kernel's errno, or the error code of Windows.</param>
internal sealed class FileDescriptorException(int error) : IOException(Marshal.GetPInvokeErrorMessage(error))
{
    private const int BadDescriptor = 9;
    private const int BrokenPipe = 32;

    private const int WindowsInvalidHandle = 6;
    private const int WindowsBrokenPipe = 109;
    private const int WindowsPipeClosing = 232;
    private const int WindowsPipeNotConnected = 233;

    /// <summary>Whether the other side has closed the descriptor, or it was never open.</summary>
    public bool IsClosed =>
        OperatingSystem.IsWindows()
            ? error is WindowsInvalidHandle or WindowsBrokenPipe or WindowsPipeClosing or WindowsPipeNotConnected
            : error is BadDescriptor or BrokenPipe;
}
