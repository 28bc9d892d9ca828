using Gantry.Host.Streams;

namespace Gantry.Backup.Storage;

/// <summary>
/// Uploads what is written to it in parts, because the size of an archive is not known before its end. All but the last
/// have the same size, which Cloudflare R2 requires.
/// </summary>
/// <param name="send">Sends the part with this number, from 1, and returns its tag.</param>
internal sealed class S3MultipartUpload(Func<int, Stream, Task<string>> send) : UnseekableStream
{
    // An object has at most 10,000 parts: this is enough for 640 GB.
    private const int PartBytes = 64 << 20;

    private readonly MemoryStream _part = new();
    private readonly List<string> _tags = [];

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        while (!buffer.IsEmpty)
        {
            // A full part waits for more data, so that the last one is not empty.
            if (_part.Length == PartBytes)
                await SendAsync();
            var count = Math.Min(buffer.Length, PartBytes - (int)_part.Length);
            await _part.WriteAsync(buffer[..count], cancellationToken);
            buffer = buffer[count..];
        }
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <returns>The tags of all parts, in order.</returns>
    public async Task<IReadOnlyList<string>> EndAsync()
    {
        await SendAsync();
        return _tags;
    }

    protected override void Dispose(bool disposing)
    {
        _part.Dispose();
        base.Dispose(disposing);
    }

    private async Task SendAsync()
    {
        using var content = new MemoryStream(_part.GetBuffer(), 0, (int)_part.Length);
        _tags.Add(await send(_tags.Count + 1, content));
        _part.SetLength(0);
    }
}
