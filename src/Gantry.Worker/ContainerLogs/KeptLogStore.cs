using Gantry.Host.Files;
using Gantry.Wire;
using Gantry.Worker.Docker.Usage;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.ContainerLogs;

/// <summary>The folder with the logs of removed containers. Holds it within its limits. See decision 0078.</summary>
internal sealed partial class KeptLogStore(string dataDirectory, LogRetention retention, TimeProvider time, ILogger log)
    : BackgroundService
{
    public const string FolderName = "kept-logs";

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    private readonly string _folder = Path.Combine(dataDirectory, FolderName);
    private readonly Lock _lock = new();

    /// <summary>The gaps for which not even an empty file could be created.</summary>
    private readonly List<KeptLog> _unmarked = [];
    private DateTimeOffset? _oldestSavedAt = DateTimeOffset.UnixEpoch;
    private long _bytes;
    private int _drafts;

    public LogRetention Retention => retention;

    public string GetPath(KeptLog kept) => Path.Combine(_folder, kept.RelativePath);

    /// <summary>Returns how many bytes all logs may have now.</summary>
    public long GetBudget() =>
        retention.GetBudget(
            _bytes,
            HostDiskUsageReader.GetUsedBytes(dataDirectory),
            HostDiskUsageReader.GetUsableBytes(dataDirectory)
        );

    /// <param name="prefix">The start of a <see cref="LogOwner.ServiceKey"/>, such as the name of a stack.</param>
    public List<KeptLog> List(string prefix = "")
    {
        lock (_lock)
        {
            var logs =
                from folder in ListFolders(prefix)
                from file in folder.EnumerateFiles($"*{KeptLog.Extension}")
                select KeptLog.FromFile(folder.Name, file);
            return [.. logs.OfType<KeptLog>(), .. _unmarked];
        }
    }

    /// <summary>Returns an unused path at which a log can be written for <see cref="Add"/>.</summary>
    public string CreateDraftPath()
    {
        lock (_lock)
        {
            CreateFolder(_folder);
            RemoveAbandonedDrafts();
            return Path.Combine(_folder, $"{++_drafts}{DurableFile.DraftExtension}");
        }
    }

    /// <summary>Moves a log into the store. If a removal was retried, the longer of the container's logs stays.</summary>
    public void Add(KeptLog kept, string draft)
    {
        lock (_lock)
        {
            var earlier = FindEarlier(kept);
            if (earlier?.Lines >= kept.Lines)
                return;
            CreateFolder(Path.Combine(_folder, kept.Owner.ServiceKey));
            DurableFile.Move(draft, GetPath(kept));
            if (earlier is not null)
                Delete(earlier);
            Trim();
        }
    }

    /// <summary>Records that a log could not be saved. Never fails.</summary>
    public void AddGap(KeptLog lost)
    {
        lock (_lock)
        {
            _oldestSavedAt ??= lost.SavedAt;
            try
            {
                if (FindEarlier(lost) is not null)
                    return;
                CreateFolder(Path.Combine(_folder, lost.Owner.ServiceKey));
                File.WriteAllBytes(GetPath(lost), []);
            }
            catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
            {
                _unmarked.Add(lost);
            }
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(CheckInterval, time);
        string? problem = null;
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                lock (_lock)
                {
                    if (IsExpired(_oldestSavedAt) || (_bytes > 0 && _bytes > GetBudget()))
                        Trim();
                }
            }
            catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
            {
                if (problem != ex.Message)
                    LogNotTrimmed(problem = ex.Message);
            }
        }
    }

    private static void CreateFolder(string path) =>
        Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);

    private DirectoryInfo[] ListFolders(string prefix) =>
        Directory.Exists(_folder) ? new DirectoryInfo(_folder).GetDirectories($"{prefix}*") : [];

    private KeptLog? FindEarlier(KeptLog kept) =>
        List(kept.Owner.ServiceKey).Find(other => other.Owner == kept.Owner && other.Container == kept.Container);

    private bool IsExpired(DateTimeOffset? savedAt) => time.GetUtcNow() - savedAt >= retention.MaxAge;

    private void Trim()
    {
        RemoveAbandonedDrafts();
        var byExpiry = List().ToLookup(kept => IsExpired(kept.SavedAt));
        foreach (var expired in byExpiry[true])
            Delete(expired);
        foreach (var empty in ListFolders("").Where(folder => !folder.EnumerateFileSystemInfos().Any()))
            empty.Delete();

        var logs = byExpiry[false].ToList();
        _bytes = logs.Sum(kept => kept.Bytes);
        _oldestSavedAt = logs.MinBy(kept => kept.SavedAt)?.SavedAt;
        foreach (var surplus in retention.FindSurplus(logs, GetBudget()))
        {
            // Truncating needs no space, and a reader must not prevent it.
            File.Open(GetPath(surplus), FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite).Dispose();
            _bytes -= surplus.Bytes;
        }
    }

    private void Delete(KeptLog kept)
    {
        if (!_unmarked.Remove(kept))
            File.Delete(GetPath(kept));
    }

    private void RemoveAbandonedDrafts()
    {
        if (_drafts > 0 || !Directory.Exists(_folder))
            return;
        foreach (var draft in Directory.GetFiles(_folder, $"*{DurableFile.DraftExtension}"))
            File.Delete(draft);
    }

    [LoggerMessage(LogLevel.Warning, "Could not remove old logs of containers: {Reason}")]
    private partial void LogNotTrimmed(string reason);
}
