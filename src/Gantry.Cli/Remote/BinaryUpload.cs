using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Gantry.Cli.Output;

namespace Gantry.Cli.Remote;

/// <summary>The gantry binary to upload to another machine.</summary>
/// <param name="Architecture">
/// The kernel's name for the binary's architecture; null if unknown: the machine itself will show whether the binary
/// runs.
/// </param>
/// <param name="Hash">SHA-256 in hexadecimal.</param>
internal sealed record BinaryUpload(string Path, string? Architecture, string Hash, long Bytes)
{
    /// <param name="named">The path of a binary to upload instead of the running one.</param>
    /// <exception cref="CliException">There is no binary that can be copied.</exception>
    public static async Task<BinaryUpload> CreateAsync(string? named, CancellationToken ct)
    {
        if (named is null && !OperatingSystem.IsLinux())
            throw CliException.CreateUsageError(
                "Nodes need the Linux build of Gantry.",
                "Download it and pass it with --binary."
            );
        if (named is null && File.Exists(System.IO.Path.Combine(AppContext.BaseDirectory, "gantry.dll")))
            throw CliException.CreateUsageError(
                "This development build consists of several files and cannot be copied to another machine.",
                "Build a single binary with ./dev publish, then run it or pass it with --binary."
            );
        var path = named
            ?? Environment.ProcessPath
            ?? throw new InvalidOperationException("Cannot determine the path of the running binary.");
        try
        {
            await using var file = File.OpenRead(path);
            var hash = Convert.ToHexStringLower(await SHA256.HashDataAsync(file, ct));
            return new BinaryUpload(
                path,
                named is null ? ToKernelName(RuntimeInformation.ProcessArchitecture) : null,
                hash,
                file.Length
            );
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw CliException.CreateUsageError(
                $"Cannot read the binary: {ex.Message}",
                "Specify another file with --binary."
            );
        }
    }

    private static string ToKernelName(Architecture architecture)
    {
        if (architecture == System.Runtime.InteropServices.Architecture.X64)
            return "x86_64";
        return architecture == System.Runtime.InteropServices.Architecture.Arm64
            ? "aarch64"
            : architecture.ToString().ToLowerInvariant();
    }
}
