using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Reads what Engine 29 has changed on a host, and the engine's API does not tell.</summary>
/// <param name="root">The root of the host's file system.</param>
internal sealed partial class EngineHostSettings(string root = "")
{
    private const int FirstVersionWithFewFiles = 29;
    private const long EarlierOpenFiles = 1 << 20;

    /// <summary>
    /// Returns the folder with the images. A containerd that runs as its own service keeps them outside the engine's
    /// <c>data-root</c>. source: https://github.com/moby/moby/issues/50517
    /// </summary>
    public string? FindImageFolder(EngineInfo info)
    {
        var hasContainerdStore =
            info.DriverStatus?.Any(pair => pair is ["driver-type", "io.containerd.snapshotter.v1"]) == true;
        if (!hasContainerdStore || info.Containerd?.Address != "/run/containerd/containerd.sock")
            return info.DockerRootDir;
        return
            ContainerdRootRegex().Match(ReadText("/etc/containerd/config.toml").Split("\n[")[0])
                is { Success: true } configured
            ? configured.Groups[1].Value
            : "/var/lib/containerd";
    }

    /// <summary>
    /// Returns the limit of open files for containers that set none; null to leave it to the engine. Engine 29 gives 1,024,
    /// so a database would fail under load after an upgrade. source: https://github.com/moby/moby/issues/51485
    /// </summary>
    public long? FindOpenFileLimit(string engineVersion)
    {
        if (
            !int.TryParse(engineVersion.Split('.')[0], CultureInfo.InvariantCulture, out var major)
            || major < FirstVersionWithFewFiles
            || HasOwnDefault()
        )
            return null;

        // A host that is itself a container cannot give more than it has.
        var own = OpenFilesRegex().Match(File.ReadAllText("/proc/self/limits"));
        return own.Success
            ? Math.Min(long.Parse(own.Groups[1].Value, CultureInfo.InvariantCulture), EarlierOpenFiles)
            : EarlierOpenFiles;
    }

    private bool HasOwnDefault()
    {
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
