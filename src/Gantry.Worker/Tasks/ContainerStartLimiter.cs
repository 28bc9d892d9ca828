namespace Gantry.Worker.Tasks;

/// <summary>Limits how many containers an engine creates and starts at once. One turn covers both steps.</summary>
/// <remarks>
/// With separate turns, all containers of a deploy would be created before the first one starts, and nothing would be
/// in service until then.
/// </remarks>
internal sealed class ContainerStartLimiter(int atOnce) : IDisposable
{
    private readonly SemaphoreSlim _free = new(atOnce);

    /// <returns>A handle that ends the turn when disposed.</returns>
    public async Task<IDisposable> AcquireAsync(CancellationToken ct)
    {
        await _free.WaitAsync(ct);
        return new StartPermit(_free);
    }

    public void Dispose() => _free.Dispose();

    private sealed class StartPermit(SemaphoreSlim free) : IDisposable
    {
        private bool _isOver;

        public void Dispose()
        {
            if (!Interlocked.Exchange(ref _isOver, true))
                free.Release();
        }
    }
}
