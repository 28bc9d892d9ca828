using System.Globalization;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Reads what Engine 29 has changed on a host, and the engine's API does not tell.</summary>
/// <param name="root">The root of the host's file system.</param>
internal sealed partial class EngineHostSettings(string root = "")
{
    /// <summary>The name of the ulimit for open files.</summary>
    public const string OpenFiles = "nofile";

    private const long EarlierOpenFiles = 1 << 20;

    // SOL_SOCKET and SO_PEERCRED of Linux.
    private const int SocketLevel = 1;
    private const int PeerCredentials = 17;

    public static bool HasContainerdStore(EngineInfo info) =>
        info.DriverStatus?.Any(pair => pair is ["driver-type", "io.containerd.snapshotter.v1"]) == true;

    /// <summary>
    /// Returns the folder with the images. A containerd that runs as its own service keeps them outside the engine's
    /// <c>data-root</c>. source: https://github.com/moby/moby/issues/50517
    /// </summary>
    public string? FindImageFolder(EngineInfo info)
    {
        if (!HasContainerdStore(info) || info.Containerd?.Address != "/run/containerd/containerd.sock")
            return info.DockerRootDir;
        return
            ContainerdRootRegex().Match(ReadText("/etc/containerd/config.toml").Split("\n[")[0])
                is { Success: true } configured
            ? configured.Groups[1].Value
            : "/var/lib/containerd";
    }

    /// <summary>
    /// Returns the limit of open files for containers that set none; null to leave it to the engine. Containers inherit the
    /// limits of containerd, whose package for Engine 29 has a soft limit of 1,024, so a database would fail under load after
    /// an upgrade. source: https://github.com/moby/moby/issues/51485
    /// </summary>
    public long? FindOpenFileLimit(EngineInfo info)
    {
        if (info.Containerd?.Address is not { } containerd || HasOwnDefault())
            return null;

        // The soft limit that containerd was given cannot be read, because Go raises it. More than the hard limit may not
        // be granted, and then no container would start.
        return OpenFilesRegex().Match(ReadText($"/proc/{FindListener(containerd)}/limits")) is { Success: true } hard
            ? Math.Min(long.Parse(hard.Groups[1].Value, CultureInfo.InvariantCulture), EarlierOpenFiles)
            : null;
    }

    /// <returns>The process that listens at a unix socket, as a folder of /proc; this process if that one is not visible.</returns>
    private string FindListener(string path)
    {
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            socket.Blocking = false;
            socket.Connect(new UnixDomainSocketEndPoint(root + path));
            Span<byte> credentials = stackalloc byte[3 * sizeof(int)];
            socket.GetRawSocketOption(SocketLevel, PeerCredentials, credentials);
            return BitConverter.ToInt32(credentials) is > 0 and var id ? $"{id}" : "self";
        }
        catch (SocketException)
        {
            return "self";
        }
    }

    private bool HasOwnDefault()
    {
        if (
            ReadText($"/proc/{ReadText("/run/docker.pid").Trim()}/cmdline")
                .Contains("nofile=", StringComparison.Ordinal)
        )
            return true;
        try
        {
            using var settings = JsonDocument.Parse(ReadText("/etc/docker/daemon.json"));
            return settings.RootElement.TryGetProperty("default-ulimits", out var limits)
                && limits.TryGetProperty("nofile", out _);
        }
        catch (Exception ex) when (ex is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    private string ReadText(string path)
    {
        try
        {
            return File.ReadAllText(root + path);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    [GeneratedRegex("""^\s*root\s*=\s*["'](/[^"']*)["']""", RegexOptions.Multiline)]
    private static partial Regex ContainerdRootRegex();

    [GeneratedRegex(@"^Max open files\s+\S+\s+(\d+)", RegexOptions.Multiline)]
    private static partial Regex OpenFilesRegex();
}
