using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Finds out whether the engine may have deleted the start of a log. Its API does not say.</summary>
internal static class LogRotationDetector
{
    // source: moby daemon/logger/local/local.go
    private const int LocalDriverFiles = 5;

    /// <summary>A log in one file is truncated without a trace. Most programs write something within this time.</summary>
    private static readonly TimeSpan UsualStart = TimeSpan.FromMinutes(1);

    /// <returns>The time after which a first line may have had others before it. Null if nothing was deleted.</returns>
    public static DateTimeOffset? FindThreshold(ContainerDetails container) =>
        FindFiles(container) switch
        {
            (_, <= 1) => container.Created + UsualStart,
            var (path, count) when FindOlderFile(path, count - 1) is not null => container.Created,
            _ => null,
        };

    /// <returns>When the previous file was last written, in UTC. Null if there is none, or this process cannot see it.</returns>
    public static DateTime? FindLastRotation(ContainerDetails container) =>
        FindFiles(container) is var (path, _) ? FindOlderFile(path, 1)?.LastWriteTimeUtc : null;

    /// <returns>The current file, and how many the engine keeps. Null if the log does not rotate.</returns>
    private static (string? Path, int Count)? FindFiles(ContainerDetails container)
    {
        var options = container.HostConfig.LogConfig?.Config ?? new Dictionary<string, string>();
        int? files = int.TryParse(options.GetValueOrDefault("max-file"), out var count) ? count : null;
        var folder = $"{Path.GetDirectoryName(container.HostnamePath)}/../{container.Id}";
        return container.HostConfig.LogConfig?.Type switch
        {
            "json-file" when options.ContainsKey("max-size") => (container.LogPath, files ?? 1),
            "local" => ($"{folder}/local-logs/container.log", files ?? LocalDriverFiles),
            // For drivers that cannot be read, the engine keeps a copy in the format of the local one, with its defaults.
            not (null or "json-file" or "journald") => ($"{folder}/container-cached.log", LocalDriverFiles),
            _ => null,
        };
    }

    private static FileInfo? FindOlderFile(string? path, int age) =>
        Array.Find<FileInfo>([new($"{path}.{age}"), new($"{path}.{age}.gz")], file => file.Exists);
}
