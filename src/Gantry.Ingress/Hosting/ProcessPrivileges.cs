using System.ComponentModel;
using System.Reflection;
using System.Runtime.InteropServices;

namespace Gantry.Ingress.Hosting;

/// <summary>Takes root's privileges from the process that reads requests. Source: capabilities(7).</summary>
internal static partial class ProcessPrivileges
{
    /// <summary>
    /// The user and group ID of the proxy. It needs no account, and neither Debian nor systemd assigns it. Programs that
    /// run as <c>nobody</c> could send signals to a proxy of that user.
    /// </summary>
    public const uint ProxyId = 65530;

    private const int KeepCapabilities = 8;
    private const int NoNewPrivileges = 38;
    private const uint CapabilityVersion3 = 0x20080522;
    private const uint BindLowPorts = 1 << 10;

    /// <summary>Programs that this thread starts gain nothing from set-user-ID bits or file capabilities.</summary>
    public static void ForbidNewPrivileges() => _ = ControlProcess(NoNewPrivileges, 1, 0, 0, 0);

    /// <summary>Changes all threads to <see cref="ProxyId"/>, without groups or capabilities. Open files stay usable.</summary>
    /// <param name="keepsLowPorts">Whether the calling thread can still bind ports below 1024.</param>
    /// <returns>False if the process lacks CAP_SETUID or CAP_SETGID, and therefore keeps its user.</returns>
    public static bool TryDrop(bool keepsLowPorts)
    {
        LoadProgramFiles();
        Environment.CurrentDirectory = "/";
        _ = ControlProcess(KeepCapabilities, keepsLowPorts ? 1u : 0u, 0, 0, 0);
        if (SetGroups(0, 0) != 0 || SetGroupIds(ProxyId, ProxyId, ProxyId) != 0)
            return false;
        if (SetUserIds(ProxyId, ProxyId, ProxyId) != 0)
            return false;
        if (keepsLowPorts && !TrySetCapabilities(BindLowPorts) && !TrySetCapabilities(0))
            throw new Win32Exception();
        return true;
    }

    // The data is the effective, permitted and inheritable set of capabilities 0 to 31, and then of 32 to 63.
    private static bool TrySetCapabilities(uint mask) =>
        SetCapabilities([CapabilityVersion3, 0], [mask, mask, 0, 0, 0, 0]) == 0;

    /// <summary>
    /// A development build loads its files on first use, often from a folder that only root can enter. The native
    /// binary has neither list.
    /// </summary>
    private static void LoadProgramFiles()
    {
        foreach (var assembly in ListPaths("TRUSTED_PLATFORM_ASSEMBLIES"))
            Assembly.Load(Path.GetFileNameWithoutExtension(assembly));
        foreach (var folder in ListPaths("NATIVE_DLL_SEARCH_DIRECTORIES"))
        {
            foreach (var library in Directory.EnumerateFiles(folder, "libSystem.*.so"))
                NativeLibrary.TryLoad(library, out _);
        }

        static string[] ListPaths(string property) =>
            $"{AppContext.GetData(property)}".Split(':', StringSplitOptions.RemoveEmptyEntries);
    }

    [LibraryImport("libc", EntryPoint = "prctl")]
    private static partial int ControlProcess(int option, nuint second, nuint third, nuint fourth, nuint fifth);

    [LibraryImport("libc", EntryPoint = "setgroups")]
    private static partial int SetGroups(nuint count, nint groups);

    [LibraryImport("libc", EntryPoint = "setresgid")]
    private static partial int SetGroupIds(uint real, uint effective, uint saved);

    [LibraryImport("libc", EntryPoint = "setresuid")]
    private static partial int SetUserIds(uint real, uint effective, uint saved);

    [LibraryImport("libc", EntryPoint = "capset", SetLastError = true)]
    private static partial int SetCapabilities(Span<uint> header, ReadOnlySpan<uint> data);
}
