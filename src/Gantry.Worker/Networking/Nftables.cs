using System.Collections.Concurrent;
using System.Globalization;
using System.IO.Enumeration;
using System.Runtime.InteropServices;
using Gantry.Host.Processes;

namespace Gantry.Worker.Networking;

/// <summary>
/// Runs nftables commands in this process, through the library behind the command <c>nft</c>: a call takes 2 ms of
/// processor time where starting the command took 8, and a deployment makes a hundred.
/// </summary>
internal static partial class Nftables
{
    private const string Library = "libnftables.so.1";
    private const string HostCommand = "/usr/sbin/nft";

    // NFT_CTX_OUTPUT_STATELESS and NFT_CTX_OUTPUT_JSON in nftables/libnftables.h.
    private const uint StatelessJson = (1 << 2) | (1 << 4);

    /// <summary>The library supports only file descriptors below this number. In a larger process, the command is used.</summary>
    private const int LibraryDescriptorLimit = 1024;

    // A single thread makes all calls, because libnftables does not guarantee thread safety and the C library keeps
    // memory for each calling thread. It is not a pool thread, because the kernel blocks a change until no packet uses
    // the old rules.
    private static readonly BlockingCollection<Task<ProcessResult?>> Calls = Begin();

    /// <summary>
    /// Where the container image sees the files of its host, if that has the command <c>nft</c>. It is used instead of
    /// the image's library, which may be older: that of Debian 12 crashed on a host with Debian 13.
    /// </summary>
    private static readonly string? HostRoot =
        Environment.GetEnvironmentVariable("GANTRY_HOST_ROOT") is { Length: > 0 } root
        && File.Exists($"{root}{HostCommand}")
            ? root
            : null;

    public static bool IsInstalled => NativeLibrary.TryLoad(Library, out _);

    /// <param name="commands">A script in the syntax of <c>nft -f</c>, which is applied atomically.</param>
    /// <param name="arguments">
    /// The equivalent arguments for the command <c>nft</c>, which gets <paramref name="commands"/> as its input if the
    /// last is <c>-</c>.
    /// </param>
    /// <exception cref="NetworkingException">The library is not installed.</exception>
    private static async Task<ProcessResult> RunAsync(
        string commands,
        string[] arguments,
        int descriptorLimit,
        CancellationToken ct
    )
    {
        var input = arguments is [.., "-"] ? commands : "";
        if (
            HostRoot is not null
            && await SystemTool.TryRunAsync("chroot", [HostRoot, HostCommand, .. arguments], input, ct) is { } result
        )
            return result;

        var call = new Task<ProcessResult?>(
            () => Run(commands, descriptorLimit),
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        Calls.Add(call, ct);
        return await call
            ?? await SystemTool.TryRunAsync("nft", arguments, input, ct)
            ?? throw new NetworkingException(
                "Command 'nft' not found, so ports cannot be published. Install the nftables package."
            );
    }

    /// <param name="table">Family and name, for example <c>ip filter</c>.</param>
    /// <returns>The table as JSON; null if it does not exist.</returns>
    public static Task<string?> ListAsync(string table, CancellationToken ct) =>
        ListAsync(table, LibraryDescriptorLimit, ct);

    /// <inheritdoc cref="ListAsync(string, CancellationToken)"/>
    public static async Task<string?> ListAsync(string table, int descriptorLimit, CancellationToken ct) =>
        await RunAsync($"list table {table}", ["--json", "--stateless", $"list table {table}"], descriptorLimit, ct)
            is { IsOk: true } result
            ? result.Output
            : null;

    /// <exception cref="NetworkingException">The kernel rejected the commands.</exception>
    public static async Task ChangeAsync(string commands, CancellationToken ct)
    {
        if (await RunAsync(commands, ["--file", "-"], LibraryDescriptorLimit, ct) is { IsOk: false } result)
            throw new NetworkingException($"The kernel rejected the firewall rules: {result.Errors.Trim()}");
    }

    private static BlockingCollection<Task<ProcessResult?>> Begin()
    {
        var calls = new BlockingCollection<Task<ProcessResult?>>();
        new Thread(() =>
        {
            foreach (var call in calls.GetConsumingEnumerable())
                call.RunSynchronously();
        })
        {
            IsBackground = true,
            Name = "nftables",
        }.Start();
        return calls;
    }

    /// <returns>Null if the library cannot be used now.</returns>
    private static ProcessResult? Run(string commands, int descriptorLimit)
    {
        var context = Open();
        try
        {
            // libnftables has opened its netlink socket by now, so the list of descriptors includes it.
            if (ListDescriptors().Any(descriptor => descriptor >= descriptorLimit))
                return null;

            SetOutputFlags(context, StatelessJson);
            var isOk = BufferOutput(context) == 0 && BufferErrors(context) == 0 && RunCommands(context, commands) == 0;
            return new ProcessResult(
                isOk ? 0 : 1,
                ReadString(GetOutputBuffer(context)),
                ReadString(GetErrorBuffer(context))
            );
        }
        finally
        {
            Close(context);
        }
    }

    private static FileSystemEnumerable<int> ListDescriptors() =>
        new(
            "/proc/self/fd",
            static (ref entry) => int.Parse(entry.FileName, CultureInfo.InvariantCulture),
            new EnumerationOptions { AttributesToSkip = 0 }
        );

    private static nint Open()
    {
        try
        {
            return NewContext(flags: 0);
        }
        catch (DllNotFoundException ex)
        {
            throw new NetworkingException(
                $"Library '{Library}' not found, so ports cannot be published. Install the nftables package.",
                ex
            );
        }
    }

    private static string ReadString(nint text) => Marshal.PtrToStringUTF8(text) ?? "";

    [LibraryImport(Library, EntryPoint = "nft_ctx_new")]
    private static partial nint NewContext(uint flags);

    [LibraryImport(Library, EntryPoint = "nft_ctx_free")]
    private static partial void Close(nint context);

    [LibraryImport(Library, EntryPoint = "nft_ctx_output_set_flags")]
    private static partial void SetOutputFlags(nint context, uint flags);

    [LibraryImport(Library, EntryPoint = "nft_ctx_buffer_output")]
    private static partial int BufferOutput(nint context);

    [LibraryImport(Library, EntryPoint = "nft_ctx_buffer_error")]
    private static partial int BufferErrors(nint context);

    [LibraryImport(Library, EntryPoint = "nft_run_cmd_from_buffer", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int RunCommands(nint context, string commands);

    [LibraryImport(Library, EntryPoint = "nft_ctx_get_output_buffer")]
    private static partial nint GetOutputBuffer(nint context);

    [LibraryImport(Library, EntryPoint = "nft_ctx_get_error_buffer")]
    private static partial nint GetErrorBuffer(nint context);
}
