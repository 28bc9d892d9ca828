using System.Collections.Concurrent;
using System.Security.Cryptography;
using Gantry.Host.Files;
using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Model.Nodes;
using Gantry.Model.Threading;

namespace Gantry.Manager.BlobStorage;

/// <summary>
/// The blobs of the cluster's registry on this manager's disk, each in a file named after its digest. A file appears
/// only when it is complete, verified and flushed. The folder is created by the first upload.
/// </summary>
internal sealed class BlobStore(string dataDirectory, TimeProvider time)
{
    public const string FolderName = "registry";

    private const string Algorithm = "sha256:";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private static readonly TimeSpan ParsedLifetime = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly string _blobs = Path.Combine(dataDirectory, FolderName, "sha256");
    private readonly string _drafts = Path.Combine(dataDirectory, FolderName, "uploads");

    // When each file was last written, as of its verification. A file that changes afterwards is verified again.
    private readonly ConcurrentDictionary<string, DateTime> _verified = new();
    private readonly ConcurrentDictionary<string, object> _parsed = new();
    private long? _usedBytes;
    private int _lastDraft;

    /// <summary>Has a file for each blob, named after the hexadecimal part of its digest.</summary>
    public string Folder => _blobs;

    /// <summary>Raised when a blob is added or deleted.</summary>
    public ChangeSignal Changed { get; } = new();

    /// <summary>The size of all blobs and of the uploads in progress.</summary>
    public long UsedBytes => AddUsedBytes(0);

    /// <returns>The size in bytes; null if this manager does not have the blob.</returns>
    public long? FindSize(string digest) => new FileInfo(GetPath(digest)) is { Exists: true } file ? file.Length : null;

    public bool Contains(string digest) => FindSize(digest) is not null;

    public HashSet<string> ListDigests() =>
        [.. ListFiles().Select(file => Algorithm + file.Name).Where(ClusterRegistry.IsDigest)];

    /// <exception cref="RegistryException">This manager does not have the blob.</exception>
    public FileStream OpenRead(string digest)
    {
        try
        {
            return new FileStream(GetPath(digest), FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 0);
        }
        catch (IOException ex) when (ex is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new RegistryException(
                404,
                RegistryErrorCode.BlobUnknown,
                $"Blob {digest} is missing or damaged on the leading manager. Push the image again, or start the other managers."
            );
        }
    }

    public async Task<byte[]> ReadAllAsync(string digest, CancellationToken ct)
    {
        await using var file = OpenRead(digest);
        var bytes = new byte[file.Length];
        await file.ReadExactlyAsync(bytes, ct);
        return bytes;
    }

    /// <summary>Parses a blob, which one deploy does several times. The result is kept for a short time.</summary>
    /// <returns>Null if the blob is missing or damaged.</returns>
    public async Task<T?> ParseAsync<T>(string digest, Func<Stream, T> parse, CancellationToken ct)
        where T : class
    {
        if (!await VerifyAsync(digest, ct))
            return null;
        if (_parsed.GetValueOrDefault(digest) is T known)
            return known;

        await using var content = new BufferedStream(OpenRead(digest), 1 << 14);
        var parsed = parse(content);
        if (_parsed.TryAdd(digest, parsed))
            _ = ForgetLaterAsync();
        return parsed;

        async Task ForgetLaterAsync()
        {
            await Task.Delay(ParsedLifetime, time, CancellationToken.None);
            _parsed.TryRemove(digest, out _);
        }
    }

    /// <summary>
    /// Compares a file that this process has not written with its digest. A damaged file is renamed, so that another
    /// manager or the next push replaces it.
    /// </summary>
    /// <returns>False if the blob is missing or was damaged.</returns>
    public async Task<bool> VerifyAsync(string digest, CancellationToken ct)
    {
        if (new FileInfo(GetPath(digest)) is not { Exists: true, LastWriteTimeUtc: var written } file)
            return false;
        if (_verified.GetValueOrDefault(digest) == written)
            return true;
        await using var content = OpenRead(digest);
        if (Convert.ToHexStringLower(await SHA256.HashDataAsync(new BufferedStream(content, 1 << 16), ct)) == file.Name)
        {
            _verified[digest] = written;
            return true;
        }

        lock (_lock)
        {
            if (File.GetLastWriteTimeUtc(file.FullName) == written)
            {
                AddUsedBytes(-file.Length);
                File.Move(file.FullName, Path.Combine(_blobs, "..", $"damaged-{file.Name}"), overwrite: true);
            }
        }

        Changed.Raise();
        return false;
    }

    /// <summary>Begins a blob. Disposing the writer before its commit leaves nothing behind.</summary>
    public BlobWriter CreateWriter(DiskBudget budget) =>
        new(this, Path.Combine(CreateDraftFolder(), $"{Interlocked.Increment(ref _lastDraft)}"), budget, time);

    /// <returns>The folder for what is being uploaded.</returns>
    public string CreateDraftFolder()
    {
        Directory.CreateDirectory(_blobs, OwnerOnly);
        return Directory.CreateDirectory(_drafts, OwnerOnly).FullName;
    }

    /// <summary>Copies a blob from another manager. The size limit does not apply, because the blob was accepted.</summary>
    /// <exception cref="RegistryException">The content has another digest, or the disk is full.</exception>
    public async Task CopyAsync(string digest, Stream content, CancellationToken ct)
    {
        using var writer = CreateWriter(DiskBudget.Deploy);
        await writer.AppendAsync(content, limitBytes: 0, ct);
        await writer.CommitAsync(digest);
    }

    /// <summary>Does nothing if the blob is missing. Readers that have opened it can finish.</summary>
    public void Delete(string digest)
    {
        lock (_lock)
        {
            AddUsedBytes(-FindSize(digest) ?? 0);
            if (Directory.Exists(_blobs))
                File.Delete(GetPath(digest));
            _verified.TryRemove(digest, out _);
            _parsed.TryRemove(digest, out _);
        }

        Changed.Raise();
    }

    /// <summary>Deletes the uploads that an earlier process left unfinished. Call it before the first upload.</summary>
    public void DeleteDrafts()
    {
        if (Directory.Exists(_drafts))
            Directory.Delete(_drafts, recursive: true);
    }

    /// <summary>Counts bytes that a writer is about to write.</summary>
    /// <param name="limitBytes">The limit of <see cref="UsedBytes"/>; 0 for none.</param>
    /// <exception cref="RegistryException">They would exceed the limit, or leave too little space for the store.</exception>
    internal void Reserve(int bytes, long limitBytes, DiskBudget budget)
    {
        var disk = new DriveInfo(_drafts);
        if (bytes > budget.GetRoom(disk))
            throw CreateFullError(
                $"less than {ByteSizeFormatter.Format(budget.GetReserve(disk.TotalSize))} would remain free on the manager's disk"
            );
        if (AddUsedBytes(bytes) > limitBytes && limitBytes > 0)
        {
            AddUsedBytes(-bytes);
            throw CreateFullError(
                $"its limit is {ByteSizeFormatter.Format(limitBytes)} ('gantry cluster update --registry-size')"
            );
        }
    }

    internal long AddUsedBytes(long bytes)
    {
        lock (_lock)
            return (_usedBytes = (_usedBytes ?? ListFiles().Sum(file => file.Length)) + bytes).Value;
    }

    /// <summary>Gives a flushed draft its name. It replaces an existing copy, which repairs one that is damaged.</summary>
    internal void Add(string draft, string digest)
    {
        lock (_lock)
        {
            var replaced = FindSize(digest) ?? 0;
            DurableFile.Move(draft, GetPath(digest));
            AddUsedBytes(-replaced);
            _verified[digest] = File.GetLastWriteTimeUtc(GetPath(digest));
        }

        Changed.Raise();
    }

    // Docker shows the message of a 4xx status, but retries a 5xx status for a minute and then shows only the number.
    internal static RegistryException CreateFullError(string reason) =>
        new(
            413,
            RegistryErrorCode.Denied,
            $"The cluster's registry is full: {reason}. Free space with 'gantry image rm' and 'gantry image prune'."
        );

    private IEnumerable<FileInfo> ListFiles() =>
        new DirectoryInfo(_blobs) is { Exists: true } folder ? folder.EnumerateFiles() : [];

    private string GetPath(string digest) =>
        ClusterRegistry.IsDigest(digest)
            ? Path.Combine(_blobs, digest[Algorithm.Length..])
            : throw new RegistryException(
                400,
                RegistryErrorCode.DigestInvalid,
                "A digest must be sha256: followed by 64 lowercase hexadecimal digits."
            );
}
