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
    public static DateTimeOffset? FindThreshold(ContainerDetails container)
    {
        var options = container.HostConfig.LogConfig?.Config ?? new Dictionary<string, string>();
        int? files = int.TryParse(options.GetValueOrDefault("max-file"), out var count) ? count : null;
        var folder = $"{Path.GetDirectoryName(container.HostnamePath)}/../{container.Id}";
        return container.HostConfig.LogConfig?.Type switch
        {
            "json-file" when options.ContainsKey("max-size") => FindThreshold(container, container.LogPath, files ?? 1),
            "local" => FindThreshold(container, $"{folder}/local-logs/container.log", files ?? LocalDriverFiles),
            // For drivers that cannot be read, the engine keeps a copy in the format of the local one, with its defaults.
            not (null or "json-file" or "journald") => FindThreshold(
                container,
                $"{folder}/container-cached.log",
                LocalDriverFiles
            ),
            _ => null,
        };
    }

    private static DateTimeOffset? FindThreshold(ContainerDetails container, string? path, int files) =>
        files <= 1 ? container.Created + UsualStart
        : File.Exists($"{path}.{files - 1}") || File.Exists($"{path}.{files - 1}.gz") ? container.Created
        : null;
}
