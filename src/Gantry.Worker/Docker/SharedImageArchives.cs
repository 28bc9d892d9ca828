using Gantry.Host.Streams;

namespace Gantry.Worker.Docker;

/// <summary>
/// Archives of images as the engine saves them. Nodes that need the same image at the same time read the same archive:
/// the engine takes as long for each as a node does to load it.
/// </summary>
/// <param name="save">Asks the engine to save an image, given its id.</param>
internal sealed class SharedImageArchives(Func<string, CancellationToken, Task<Stream>> save, string folder)
{
    private readonly Dictionary<string, SharedImageArchive> _open = [];

    /// <summary>Reads from the start, as far as the archive is written, and waits for the rest.</summary>
    public Stream Open(string image)
    {
        lock (_open)
        {
            if (!_open.TryGetValue(image, out var archive) || archive.HasFailed)
                _open[image] = archive = new SharedImageArchive(token => save(image, token), folder);
            archive.Readers++;
            return new Reader(archive, () => Release(image, archive));
        }
    }

    private void Release(string image, SharedImageArchive archive)
    {
        lock (_open)
        {
            if (--archive.Readers > 0)
                return;
            if (_open.GetValueOrDefault(image) == archive)
                _open.Remove(image);
        }

        archive.Dispose();
    }

    private sealed class Reader(SharedImageArchive archive, Action release) : UnseekableStream
    {
        private long _position;
        private Action? _release = release;

        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            var read = await archive.ReadAsync(buffer, _position, cancellationToken);
            _position += read;
            return read;
        }

        public override Task<int> ReadAsync(
            byte[] buffer,
            int offset,
            int count,
            CancellationToken cancellationToken
        ) => ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        protected override void Dispose(bool disposing)
        {
            Interlocked.Exchange(ref _release, null)?.Invoke();
            base.Dispose(disposing);
        }
    }
}
