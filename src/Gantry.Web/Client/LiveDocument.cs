using Gantry.Client;

namespace Gantry.Web.Client;

/// <summary>A response of the API that cannot be watched, and is read again every few seconds and after each action.</summary>
/// <param name="changed">Called when <see cref="Value"/> or <see cref="Failure"/> has changed.</param>
public sealed class LiveDocument<T>(GantryApiClient api, ServerConnection server, TimeProvider time, Action changed)
    where T : class
{
    private TaskCompletionSource _wake = new();
    private byte[] _json = [];

    /// <summary>Null until it is read. It stays while the server does not answer.</summary>
    public T? Value { get; private set; }

    /// <summary>Why the last read has failed; null if it has not.</summary>
    public ApiException? Failure { get; private set; }

    /// <summary>Another query keeps the value until its own arrives, so that a search does not empty the page.</summary>
    public ApiRequest<T> Request
    {
        get;
        set
        {
            if (field?.Path == value.Path)
                return;
            if (field?.Path.Split('?')[0] != value.Path.Split('?')[0])
                (Value, _json) = (null, []);
            field = value;
            Wake();
        }
    } = null!;

    public void Wake() => _wake.TrySetResult();

    public async Task PollAsync(TimeSpan interval, CancellationToken ct)
    {
        server.RefreshRequested += Wake;
        while (!ct.IsCancellationRequested)
        {
            _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);
            await ReadAsync(ct);
            await _wake.Task.WaitAsync(interval, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        server.RefreshRequested -= Wake;
        server.Report(this, failure: null);
    }

    private async Task ReadAsync(CancellationToken ct)
    {
        var request = Request;
        try
        {
            var json = await api.ReadBytesAsync(request, ct);
            server.Report(this, failure: null);

            // Most answers are the last one again, and parsing and rendering are what a browser is slow at.
            if (Failure is null && json.AsSpan().SequenceEqual(_json))
                return;

            var value = await api.ParseAsync<T>(json, ct);
            if (request.Path != Request.Path)
                return;

            (Value, _json, Failure) = (value, json, null);
        }
        catch (ApiException ex)
        {
            Failure = ex;
            server.Report(this, ex);
        }
        catch (OperationCanceledException)
        {
            return;
        }

        changed();
    }
}
