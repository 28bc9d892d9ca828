using System.Buffers;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Gantry.Model.Nodes;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Manager.BlobStorage;

/// <summary>A blob while it is uploaded. Not thread-safe.</summary>
internal sealed class BlobWriter(BlobStore store, string draft, DiskBudget budget, TimeProvider time) : IDisposable
{
    /// <summary>The time in which a buffer must arrive. A client that has lost power never closes its connection.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(2);

    private const int BufferBytes = 256 << 10;
    private const int WritebackBytes = 4 << 20;

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly SafeFileHandle _file = File.OpenHandle(draft, FileMode.Create, FileAccess.Write);
    private long _writebackStart;
    private bool _isClosed;

    /// <summary>In bytes.</summary>
    public long Length { get; private set; }

    /// <summary>The digest of what was appended so far.</summary>
    public string Digest => $"sha256:{Convert.ToHexStringLower(_hash.GetCurrentHash())}";

    /// <summary>Appends a stream up to its end. After an exception, the writer can only be disposed.</summary>
    /// <param name="limitBytes">The size limit of the registry; 0 for none.</param>
    /// <exception cref="RegistryException">The registry or the disk is full, or the source has stalled.</exception>
    public async Task AppendAsync(Stream source, long limitBytes, CancellationToken ct)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            while (await ReadAsync(source, buffer, ct) is > 0 and var count)
                Write(buffer.AsSpan(0, count), limitBytes);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Adds the blob to the store. It is on the disk when this returns.</summary>
    /// <exception cref="RegistryException">The content has another digest.</exception>
    public Task CommitAsync(string digest)
    {
        if (digest != Digest)
            throw new RegistryException(
                400,
                RegistryErrorCode.DigestInvalid,
                $"The uploaded content has the digest {Digest}, which differs from the one in the request. It was discarded."
            );

        // Flushing a layer can take seconds, and a few blocked threads of the pool would delay heartbeats.
        return Task.Factory.StartNew(
            () =>
            {
                RandomAccess.FlushToDisk(_file);
                _file.Dispose();
                store.Add(draft, digest);
                _isClosed = true;
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    public void Dispose()
    {
        _file.Dispose();
        _hash.Dispose();
        if (Interlocked.Exchange(ref _isClosed, true))
            return;
        File.Delete(draft);
        store.AddUsedBytes(-Length);
    }

    private async ValueTask<int> ReadAsync(Stream source, byte[] buffer, CancellationToken ct)
    {
        using var timeoutCts = new CancellationTokenSource(StallTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            return await source.ReadAtLeastAsync(buffer, BufferBytes, throwOnEndOfStream: false, linkedCts.Token);
        }
        catch (OperationCanceledException) when (timeoutCts.IsCancellationRequested)
        {
            throw new RegistryException(
                408,
                RegistryErrorCode.BlobUploadInvalid,
                "The upload has stalled. Push the image again."
            );
        }
    }

    private void Write(ReadOnlySpan<byte> bytes, long limitBytes)
    {
        store.Reserve(bytes.Length, limitBytes, budget);
        Length += bytes.Length;
        _hash.AppendData(bytes);
        try
        {
            RandomAccess.Write(_file, bytes, Length - bytes.Length);
        }
        catch (IOException ex)
        {
            throw BlobStore.CreateFullError($"the manager cannot write to its disk ({ex.Message})");
        }

        if (Length - _writebackStart >= WritebackBytes)
            StartWriteback();
    }

    // The disk then works during the upload, and not only in the flush at its end. That flush also reports any error.
    private void StartWriteback()
    {
        // source: sync_file_range(2)
        const uint SyncFileRangeWrite = 2;
        _ = SyncFileRange(_file, _writebackStart, Length - _writebackStart, SyncFileRangeWrite);
        _writebackStart = Length;
    }

    [DllImport("libc", EntryPoint = "sync_file_range")]
    private static extern int SyncFileRange(SafeFileHandle file, long offset, long count, uint flags);
}
