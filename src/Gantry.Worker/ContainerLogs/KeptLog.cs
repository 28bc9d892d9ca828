using Gantry.Wire;

namespace Gantry.Worker.ContainerLogs;

/// <summary>
/// Describes the log of a removed container. All of this is in the path of its file, so there is no index, and a damaged
/// file still says what is missing.
/// </summary>
/// <param name="Container">The short ID. A task with init containers has several logs.</param>
/// <param name="First">No line is earlier, including those that rotation has deleted.</param>
/// <param name="Last">The time of the latest line.</param>
internal sealed record KeptLog(
    LogOwner Owner,
    string Container,
    DateTimeOffset SavedAt,
    DateTimeOffset First,
    DateTimeOffset Last,
    int Lines
)
{
    public const string Extension = ".gz";
    private const int BlockBytes = 4096;

    /// <summary>The space on disk. Zero if the log was dropped or could not be saved: its empty file marks the gap.</summary>
    public long Bytes { get; init; }

    public string RelativePath =>
        $"{Owner.Format()}+{Container}+{SavedAt.UtcTicks}+{First.UtcTicks}+{Last.UtcTicks}+{Lines}{Extension}";

    /// <returns>Null for a file with another kind of name.</returns>
    public static KeptLog? FromFile(string folderName, FileInfo file) =>
        Path.GetFileNameWithoutExtension(file.Name).Split('+')
            is [var task, var container, var saved, var from, var to, var count]
        && LogOwner.Parse($"{folderName}/{task}") is { } owner
        && (LogOwner.ParseTicks(saved), LogOwner.ParseTicks(from), LogOwner.ParseTicks(to))
            is ({ } savedAt, { } first, { } last)
        && int.TryParse(count, out var lines)
            ? new(owner, container, savedAt, first, last, lines)
            {
                Bytes = (file.Length + BlockBytes - 1) / BlockBytes * BlockBytes,
            }
            : null;
}
