using System.Runtime.InteropServices;

namespace Gantry.Cli.Output;

/// <summary>A system call on a file descriptor failed.</summary>
/// <param name="error">The kernel's errno.</param>
internal sealed class FileDescriptorException(int error) : IOException(Marshal.GetPInvokeErrorMessage(error))
{
    private const int BadDescriptor = 9;
    private const int BrokenPipe = 32;

    /// <summary>Whether the other side has closed it, or it was never open.</summary>
    public bool IsClosed => error is BadDescriptor or BrokenPipe;
}
