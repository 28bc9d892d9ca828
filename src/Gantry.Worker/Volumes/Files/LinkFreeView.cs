using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Worker.Volumes.Files;

/// <summary>A second path of a folder, below which the kernel follows no symbolic link.</summary>
/// <remarks>
/// It does for another program what <see cref="FolderHandle"/> does for the worker. It is a mount that is attached
/// nowhere, so it ends with its users. Source: open_tree(2), mount_setattr(2).
/// </remarks>
internal sealed partial class LinkFreeView(SafeFileHandle mount) : IDisposable
{
    private const int OpenTree = 428;
    private const int SetMountAttributes = 442;
    private const int CurrentFolder = -100;
    private const int Clone = 1;
    private const ulong ReadOnlyWithoutLinks = 0x1 | 0x200000;

    public string Path => $"/proc/self/fd/{mount.DangerousGetHandle()}";

    /// <returns>Null before Linux 5.14, without root, and if Gantry runs in a container.</returns>
    public static LinkFreeView? TryOpen(string folder)
    {
        var descriptor = Open(OpenTree, CurrentFolder, folder, Clone | LibC.OpenCloseOnExec);
        if (descriptor < 0)
            return null;
        var view = new LinkFreeView(new SafeFileHandle(descriptor, ownsHandle: true));
        if (Set(SetMountAttributes, descriptor, "", LibC.AtEmptyPath, [ReadOnlyWithoutLinks, 0, 0, 0], 32) == 0)
            return view;
        view.Dispose();
        return null;
    }

    public void Dispose() => mount.Dispose();

    [LibraryImport("libc", EntryPoint = "syscall", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint Open(nint call, nint folder, string path, nint flags);

    [LibraryImport("libc", EntryPoint = "syscall", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint Set(
        nint call,
        nint mount,
        string path,
        nint flags,
        ReadOnlySpan<ulong> attributes,
        nint size
    );
}
