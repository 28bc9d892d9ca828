using System.Collections.Concurrent;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Wire;
using Gantry.Worker.Docker.Wire;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Worker.Docker;

/// <summary>Sends images of this node's engine to others, and receives images from them.</summary>
/// <param name="open">Opens a stream to the manager that begins with an <see cref="ImageTransferRequest"/>.</param>
/// <param name="folder">On disk: an archive is as large as its image, and the folder for temporary files is often in memory.</param>
internal sealed class ImageTransferClient(IEngine engine, Func<CancellationToken, Task<Stream>> open, string folder, TimeProvider time)
{
    /// <summary>Without any data for this long, the transfer is given up and continued from another node.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(30);

    // Layers never change, and asking for all images takes an engine call each.
    private readonly ConcurrentDictionary<string, IReadOnlyList<string>> _layers = new();

    private readonly Dictionary<string, Task> _receiving = [];
    private readonly SharedImageArchives _archives = new(engine.Images.SaveAsync, folder);

    /// <summary>Gets an image from another node, and from the next one if that fails.</summary>
    /// <param name="image">Reference or id.</param>
    /// <param name="name">The name that the image gets here, if no other image has it. An image that is asked for by its id gets it only if it has it on the other node.</param>
    /// <param name="isOnlyIfLocal">Only if no registry has the image.</param>
    public async Task<ImageFetchResult> FetchAsync(string image, string name, bool isOnlyIfLocal, Action<string> progress, CancellationToken ct)
    {
        var failed = new List<NodeId>();
        while (true)
        {
            await using var stream = await open(ct);
            await stream.WriteMessageAsync(new ImageTransferRequest(image) { IsOnlyIfLocal = isOnlyIfLocal, Failed = failed }, ct);
            var offer = await stream.ReadMessageAsync<ImageOffer>(ct);
            if (offer.Problem is { } problem)
                return new ImageFetchResult(null, problem);
            try
            {
                // Any deployer can write a name beside the id of an image of their own.
                var isNamed = !ImageReferenceParser.IsId(image) || offer.Tags.Contains(ImageReferenceParser.Familiar(name));
                return new ImageFetchResult(await ReceiveAsync(stream, offer, isNamed ? name : null, takesName: false, progress, ct), null);
            }
            catch (WorkerConnectionException) when (offer.From is { } source && !failed.Contains(source))
            {
                failed.Add(source);
            }
        }
    }

    /// <summary>Sends an image: the offer first, and the archive when it is accepted.</summary>
    public async Task SendAsync(string image, Stream stream, CancellationToken ct)
    {
        ImageDetails details;
        try
        {
            details = await engine.Images.InspectAsync(image, ct);
        }
        catch (EngineException missing)
        {
            await stream.WriteMessageAsync(ImageOffer.None(missing.Message), ct);
            return;
        }

        await ImageArchiveSender.SendAsync(
            stream, new ImageOffer(details.Id, details.Size, details.RootFS?.Layers ?? []) { Tags = details.RepoTags }, token => Task.FromResult(_archives.Open(details.Id)), ct);
    }

    /// <summary>Receives the image of an offer.</summary>
    /// <param name="name">The name that the image gets here; null or an id: none.</param>
    /// <param name="takesName">Even if another image has the name.</param>
    /// <returns>The image's id here.</returns>
    /// <exception cref="WorkerConnectionException">The sender stopped before the end.</exception>
    /// <exception cref="EngineException">The engine does not accept the image.</exception>
    public async Task<string> ReceiveAsync(Stream stream, ImageOffer offer, string? name, bool takesName, Action<string> progress, CancellationToken ct)
    {
        var id = await ReceiveOnceAsync(stream, offer, name, progress, ct);
        if (name is null || ImageReferenceParser.IsId(name) || ImageReferenceParser.HasDigest(name) || (!takesName && await engine.Images.FindAsync(name, ct) is not null))
            return id;
        var tagged = ImageReferenceParser.WithTag(name);
        var repository = ImageReferenceParser.NameOf(tagged);
        await engine.Images.TagAsync(id, repository, tagged[(repository.Length + 1)..], ct);
        return id;
    }

    // One task may need an image by its name and another by its id: the second waits, and then the image is here.
    private async Task<string> ReceiveOnceAsync(Stream stream, ImageOffer offer, string? name, Action<string> progress, CancellationToken ct)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (BeginOrFind(offer.Id, done.Task) is { } other)
            await other.WaitAsync(ct);
        try
        {
            if (await engine.Images.FindAsync(offer.Id, ct) is null)
                return await LoadAsync(stream, offer, name, progress, ct);
            await stream.WriteMessageAsync(new ImageOfferResponse(offer.Layers.Count) { IsKnown = true }, ct);
            return offer.Id;
        }
        finally
        {
            lock (_receiving)
                _receiving.Remove(offer.Id);
            done.SetResult();
        }
    }

    /// <returns>The transfer of this image that is in progress; null if this one may begin.</returns>
    private Task? BeginOrFind(string id, Task transfer)
    {
        lock (_receiving)
            return _receiving.TryAdd(id, transfer) ? null : _receiving[id];
    }

    private async Task<string> LoadAsync(Stream stream, ImageOffer offer, string? name, Action<string> progress, CancellationToken ct)
    {
        await stream.WriteMessageAsync(new ImageOfferResponse(await KnownLayersAsync(offer.Layers, ct)), ct);
        var archive = new IncomingImageArchive(new ChunkedStreamReader(stream), name ?? offer.Id, offer.Bytes, Silence, progress, time);
        try
        {
            return (await engine.Images.InspectAsync(await engine.Images.LoadAsync(archive, ct), ct)).Id;
        }
        catch (EngineException) when (archive.Failure is { } broken)
        {
            throw broken;
        }
    }

    /// <summary>Returns how many of the first layers some image here has. An engine can only reuse a layer on the same layers.</summary>
    private async Task<int> KnownLayersAsync(IReadOnlyList<string> wanted, CancellationToken ct)
    {
        var most = 0;
        foreach (var image in await engine.Images.ListAsync(EngineObjectFilter.None, ct))
        {
            if (!_layers.TryGetValue(image.Id, out var layers))
                _layers[image.Id] = layers = (await engine.Images.FindAsync(image.Id, ct))?.RootFS?.Layers ?? [];
            most = Math.Max(most, layers.Zip(wanted).TakeWhile(l => l.First == l.Second).Count());
        }

        return most;
    }
}

/// <summary>
/// Archives of images as the engine saves them. Nodes that need the same image at the same time read the same archive: the engine takes
/// as long for each as a node does to load it.
/// </summary>
/// <param name="save">Has the engine save an image, given its id.</param>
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

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var read = await archive.ReadAsync(buffer, _position, cancellationToken);
            _position += read;
            return read;
        }

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        protected override void Dispose(bool disposing)
        {
            Interlocked.Exchange(ref _release, null)?.Invoke();
            base.Dispose(disposing);
        }
    }
}

/// <summary>One archive in a file without a name, which ends with the process at the latest.</summary>
internal sealed class SharedImageArchive : IDisposable
{
    private const int BlockBytes = 1 << 18;

    private readonly CancellationTokenSource _ended = new();
    private readonly ChangeSignal _grown = new();
    private readonly SafeFileHandle _file;
    private readonly Task _writing;
    private long _written;

    public SharedImageArchive(Func<CancellationToken, Task<Stream>> save, string folder)
    {
        var path = Path.Combine(folder, Path.GetRandomFileName());
        _file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.Delete);
        File.Delete(path);
        _writing = Task.Run(() => WriteAsync(save));
    }

    public int Readers { get; set; }

    public bool HasFailed => _writing is { IsCompleted: true, IsCompletedSuccessfully: false };

    /// <returns>0 at the end.</returns>
    /// <exception cref="EngineException">The engine cannot save the image.</exception>
    public async Task<int> ReadAsync(Memory<byte> buffer, long position, CancellationToken ct)
    {
        while (true)
        {
            // Whether it is complete is asked before how long it is, or its last part could be missed.
            var (grown, isWhole) = (_grown.Next, _writing.IsCompleted);
            if (Volatile.Read(ref _written) - position is > 0 and var left)
                return RandomAccess.Read(_file, buffer.Span[..(int)Math.Min(buffer.Length, left)], position);
            if (isWhole)
            {
                await _writing;
                return 0;
            }

            await Task.WhenAny(grown, _writing).WaitAsync(ct);
        }
    }

    /// <summary>Nobody reads it any more. If the engine has not finished it, writing it fails unseen.</summary>
    public void Dispose()
    {
        _ended.Cancel();
        _ended.Dispose();
        _file.Dispose();
    }

    private async Task WriteAsync(Func<CancellationToken, Task<Stream>> save)
    {
        var ct = _ended.Token;
        await using var archive = await save(ct);
        var block = new byte[BlockBytes];
        while (await archive.ReadAsync(block, ct) is > 0 and var read)
        {
            RandomAccess.Write(_file, block.AsSpan(0, read), _written);
            Volatile.Write(ref _written, _written + read);
            _grown.Raise();
        }
    }
}

/// <param name="Id">The image's id here; null when no node can send it.</param>
/// <param name="Problem">Why there is none.</param>
internal sealed record ImageFetchResult(string? Id, string? Problem);

/// <summary>An image archive while it arrives: reports progress, and ends with an error if the sender is silent for too long.</summary>
internal sealed class IncomingImageArchive(Stream blocks, string name, long bytes, TimeSpan silence, Action<string> progress, TimeProvider time) : UnseekableStream
{
    private const int Mebibyte = 1 << 20;

    private long _received;
    private long _told = -1;

    /// <summary>Why the archive is incomplete. The engine, which reads it, would only say that it is no archive.</summary>
    public WorkerConnectionException? Failure { get; private set; }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var patience = new CancellationTokenSource(silence, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, patience.Token);
        try
        {
            var read = await blocks.ReadAsync(buffer, either.Token);
            _received += read;
            if (_received / Mebibyte != _told)
            {
                _told = _received / Mebibyte;
                progress($"Pulling image {name} from another node: {_told} of {Math.Max(bytes, _received) / Mebibyte} MiB.");
            }

            return read;
        }
        catch (Exception broken) when (!cancellationToken.IsCancellationRequested)
        {
            Failure = broken as WorkerConnectionException ?? new WorkerConnectionException($"The transfer of image {name} stopped: {(patience.IsCancellationRequested ? $"no data for {silence.TotalSeconds:0} s" : broken.Message)}.", broken);
            throw Failure;
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
}
