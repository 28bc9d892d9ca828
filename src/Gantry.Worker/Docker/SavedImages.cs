using Gantry.Host.Files;
using Gantry.Wire.Images;

namespace Gantry.Worker.Docker;

/// <summary>
/// Opens the images of an engine for transfers. Those that need the same image at the same time share one export: the
/// engine takes as long for each as a node does to load it.
/// </summary>
/// <param name="folder">See <see cref="SpoolFile"/>.</param>
internal sealed class SavedImages(IEngine engine, string folder)
{
    private readonly Dictionary<string, Export> _open = [];

    /// <summary>Begins the export, unless it has begun. It is cancelled and deleted with its last lease.</summary>
    public Lease Open(string id)
    {
        lock (_open)
        {
            if (!_open.TryGetValue(id, out var export) || export.Image.IsFaulted)
                _open[id] = export = new Export(engine, id, folder);
            export.Leases++;
            return new Lease(export.Image, () => ReleaseAsync(id, export));
        }
    }

    private ValueTask ReleaseAsync(string id, Export export)
    {
        lock (_open)
        {
            if (--export.Leases > 0)
                return ValueTask.CompletedTask;
            if (_open.GetValueOrDefault(id) == export)
                _open.Remove(id);
        }

        return export.DisposeAsync();
    }

    internal sealed class Lease(Task<ImageParts> image, Func<ValueTask> release) : IAsyncDisposable
    {
        public Task<ImageParts> Image => image;

        public ValueTask DisposeAsync() => release();
    }

    private sealed class Export : IAsyncDisposable
    {
        private readonly CancellationTokenSource _endedCts = new();
        private SpoolFile? _spool;

        public Export(IEngine engine, string id, string folder) =>
            Image = Task.Run(async () =>
            {
                if (await new ContainerdContentReader(engine).TryReadAsync(id, _endedCts.Token) is { } stored)
                    return stored;
                _spool = new SpoolFile(folder);
                await using var archive = await engine.Images.SaveAsync(id, _endedCts.Token);
                return await ImageArchive.ReadAsync(archive, _spool, _endedCts.Token);
            });

        public Task<ImageParts> Image { get; }

        public int Leases { get; set; }

        public async ValueTask DisposeAsync()
        {
            await _endedCts.CancelAsync();
            await ((Task)Image).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _spool?.Dispose();
            _endedCts.Dispose();
        }
    }
}
