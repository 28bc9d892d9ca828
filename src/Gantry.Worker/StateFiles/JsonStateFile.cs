using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Threading.Channels;
using Gantry.Host.Files;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.StateFiles;

/// <summary>
/// A file that keeps one value across restarts. It is written to a temporary file and renamed, so it is never
/// incomplete. It only caches what the manager sends anyway, so an unreadable file is ignored and never prevents a
/// start.
/// </summary>
internal sealed partial class JsonStateFile<T>(string path, JsonTypeInfo<T> typeInfo, TimeProvider time, ILogger log)
    where T : class
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    /// <summary>A disk that hangs must not stop the work that only wants its state remembered.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Channel<bool> _changed = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { SingleReader = true, FullMode = BoundedChannelFullMode.DropWrite }
    );

    private volatile T? _newest;
    private byte[] _written = [];
    private Task<bool> _writing = Task.FromResult(true);
    private volatile StrongBox<long>? _writingSince;

    public bool CreatesFolder { private get; init; }

    /// <summary>A deploy changes names many times in a row; only the last change needs to be written.</summary>
    public TimeSpan DebounceDelay { private get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>How long the current write has taken so far; zero if there is none.</summary>
    public TimeSpan WriteTime => _writingSince is { } since ? time.GetElapsedTime(since.Value) : TimeSpan.Zero;

    /// <summary>Why the newest content could not be written; null if it was, or no attempt has ended.</summary>
    public string? Problem { get; private set; }

    /// <returns>Null if the file is missing or invalid.</returns>
    /// <param name="checkedForm">
    /// Converts the content; throws <see cref="FormatException"/> if it is well-formed but wrong.
    /// </param>
    public TKnown? Load<TKnown>(Func<T, TKnown> checkedForm)
        where TKnown : class
    {
        try
        {
            var bytes = File.ReadAllBytes(path);
            var content = JsonSerializer.Deserialize(bytes, typeInfo) ?? throw new FormatException("It is empty.");
            var known = checkedForm(content);
            _written = bytes;
            return known;
        }
        catch (Exception ex) when (ex is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception ex) when (ex is JsonException or FormatException or IOException or UnauthorizedAccessException)
        {
            LogDamaged(path, ex.Message);
            return null;
        }
    }

    /// <summary>Returns at once; the content is written shortly after.</summary>
    public void Put(T content)
    {
        _newest = content;
        _changed.Writer.TryWrite(true);
    }

    /// <summary>Writes new content until stopped.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        await foreach (var _ in _changed.Reader.ReadAllAsync(ct))
        {
            await Task.Delay(DebounceDelay, time, ct);
            while (!TryWrite())
                await Task.Delay(RetryDelay, time, ct);
        }
    }

    /// <summary>Writes pending content at once. Do not call while <see cref="RunAsync"/> runs.</summary>
    public void Flush() => TryWrite();

    /// <summary>Writes the content before it returns, unless the file has it. Not for use with <see cref="RunAsync"/>.</summary>
    public bool TryWrite(T content)
    {
        _newest = content;
        return TryWrite();
    }

    /// <summary>Like <see cref="TryWrite(T)"/>, but waits for two seconds at most. Not for concurrent use.</summary>
    /// <returns>False if the write has failed, or has not ended yet. It may still succeed later.</returns>
    public async Task<bool> TryWriteAsync(T content, CancellationToken ct)
    {
        if (!_writing.IsCompleted)
            return false;
        _newest = content;
        _writing = Task.Run(TryWrite, CancellationToken.None);
        try
        {
            return await _writing.WaitAsync(MaxWait, time, ct);
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    /// <summary>Deletes the file before it returns, however long that takes. Not for use with <see cref="RunAsync"/>.</summary>
    public void Delete()
    {
        using var locked = _lock.EnterScope();
        _newest = null;
        try
        {
            if (File.Exists(path))
                DurableFile.Delete(path);
            _written = [];
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            LogNotWritten(path, ex.Message);
        }
    }

    private bool TryWrite()
    {
        using var locked = _lock.EnterScope();
        if (_newest is not { } content)
            return true;
        var bytes = JsonSerializer.SerializeToUtf8Bytes(content, typeInfo);
        if (Problem is null && bytes.AsSpan().SequenceEqual(_written))
            return true;
        _writingSince = new(time.GetTimestamp());
        try
        {
            if (CreatesFolder)
                Directory.CreateDirectory(Path.GetDirectoryName(path)!, OwnerOnly);
            DurableFile.Write(path, bytes);
            (_written, Problem) = (bytes, null);
            return true;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            LogNotWritten(path, Problem = ex.Message);
            return false;
        }
        finally
        {
            _writingSince = null;
        }
    }

    [LoggerMessage(LogLevel.Warning, "Cannot read {Path}, so its content is ignored: {Reason}")]
    private partial void LogDamaged(string path, string reason);

    [LoggerMessage(LogLevel.Warning, "Cannot write {Path}, retrying: {Reason}")]
    private partial void LogNotWritten(string path, string reason);
}
