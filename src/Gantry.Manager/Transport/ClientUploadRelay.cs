namespace Gantry.Manager.Transport;

/// <summary>Relays a client's upload to a worker, and the worker's responses back to the client.</summary>
internal static class ClientUploadRelay
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);

    /// <param name="respondAsync">
    /// Passes on the answers, up to the last one. Cancelled when the client leaves without it.
    /// </param>
    public static async Task RelayAsync(
        Stream client,
        Stream worker,
        Func<CancellationToken, Task> respondAsync,
        TimeProvider time,
        CancellationToken ct
    )
    {
        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var sending = client.CopyToAsync(worker, stopCts.Token);
        var answering = respondAsync(stopCts.Token);

        // When one of them ends, the other does so soon: a client closes after the last answer, and a worker that stops
        // reading sends the reason. Cancelling the read at once would abort the connection, and with it the answer.
        await Task.WhenAny(sending, answering);
        await Task.WhenAny(Task.WhenAll(sending, answering), Task.Delay(CloseTimeout, time, ct));
        await stopCts.CancelAsync();
        await Task.WhenAll(sending, answering).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (answering.IsFaulted)
            await answering;
    }
}
