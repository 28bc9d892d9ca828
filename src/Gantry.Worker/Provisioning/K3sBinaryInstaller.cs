using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Gantry.Host.Files;
using Gantry.Model.NodeOperations;
using Gantry.Model.Provisioning;

namespace Gantry.Worker.Provisioning;

/// <summary>Gets the K3s binary. A file whose checksum is not in the release never becomes executable.</summary>
internal static class K3sBinaryInstaller
{
    public static async Task<bool> IsInstalledAsync(K3sRelease release, string path, CancellationToken ct) =>
        File.Exists(path) && release.Checksums.Contains(await ComputeChecksumAsync(path, ct));

    /// <summary>Returns the URL or the path that the binary comes from.</summary>
    public static string GetSource(K3sRelease release) =>
        release.Source
        ?? $"https://github.com/k3s-io/k3s/releases/download/{Uri.EscapeDataString(release.Version)}/k3s{(RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "-arm64" : "")}";

    /// <exception cref="NodeOperationException">The source cannot be read, or has another checksum.</exception>
    public static async Task InstallAsync(K3sRelease release, string path, CancellationToken ct)
    {
        var draft = path + DurableFile.DraftExtension;
        try
        {
            await CopyAsync(GetSource(release), draft, ct);
            if (await ComputeChecksumAsync(draft, ct) is var checksum && !release.Checksums.Contains(checksum))
                throw new NodeOperationException(
                    $"The K3s binary has the SHA-256 {checksum}, but {string.Join(" or ", release.Checksums)} was expected. It was not installed. Check the version, the architecture and the checksum."
                );

            if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(draft, UnixFileMode.UserRead | UnixFileMode.UserExecute);
            DurableFile.Move(draft, path);
        }
        finally
        {
            File.Delete(draft);
        }
    }

    private static async Task CopyAsync(string source, string path, CancellationToken ct)
    {
        try
        {
            using var http = new HttpClient();
            await using var from = source.StartsWith('/')
                ? File.OpenRead(source)
                : await http.GetStreamAsync(new Uri(source), ct);
            await using var to = File.Create(path);
            await from.CopyToAsync(to, ct);
            await to.FlushAsync(ct);
            RandomAccess.FlushToDisk(to.SafeFileHandle);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException or HttpRequestException)
        {
            throw new NodeOperationException($"Cannot get the K3s binary: {ex.Message}", ex)
            {
                IsTransient =
                    ex
                        is HttpIOException
                            or HttpRequestException
                            {
                                StatusCode: null or >= System.Net.HttpStatusCode.InternalServerError
                            },
            };
        }
    }

    private static async Task<string> ComputeChecksumAsync(string path, CancellationToken ct)
    {
        await using var file = File.OpenRead(path);
        return Convert.ToHexStringLower(await SHA256.HashDataAsync(file, ct));
    }
}
