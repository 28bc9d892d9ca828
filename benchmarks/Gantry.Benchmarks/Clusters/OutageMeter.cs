using System.Net;
using System.Net.Sockets;
using System.Text;
using Gantry.SystemTests.Testing;

namespace Gantry.Benchmarks.Clusters;

/// <summary>Sends requests at a fixed rate, whether or not the earlier ones are answered, and adds up the time of those that fail.</summary>
internal static class OutageMeter
{
    /// <summary>The service has recovered after this many answers in a row.</summary>
    private const int StableAnswers = 30;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    /// <param name="fault">Completes when the fault is over.</param>
    /// <returns>Seconds.</returns>
    /// <exception cref="TimeoutException">The service has not recovered.</exception>
    public static async Task<double> MeasureAsync(
        HostNamespace client,
        Uri page,
        Task fault,
        TimeProvider time,
        CancellationToken ct
    )
    {
        using var timer = new PeriodicTimer(Interval, time);
        List<Task<bool>> requests = [];
        var (read, inARow) = (0, 0);
        while (inARow < StableAnswers)
        {
            if (requests.Count * Interval > Deadline)
                throw new TimeoutException($"{page} has not recovered.");
            requests.Add(IsAnsweredAsync(client, page, time));
            for (; read < requests.Count && requests[read].IsCompleted; read++)
                inARow = await requests[read] && fault.IsCompleted ? inARow + 1 : 0;
            await timer.WaitForNextTickAsync(ct);
        }

        await fault;
        return (await Task.WhenAll(requests)).Count(isAnswered => !isAnswered) * Interval.TotalSeconds;
    }

    // Not HttpClient, whose pool would give a waiting request the connection of a later one.
    private static async Task<bool> IsAnsweredAsync(HostNamespace client, Uri page, TimeProvider time)
    {
        using var socket = await client.BindAsync($"{IPAddress.Any}");
        using var timeoutCts = new CancellationTokenSource(RequestTimeout, time);
        try
        {
            await socket.ConnectAsync(IPAddress.Parse(page.Host), page.Port, timeoutCts.Token);
            await socket.SendAsync(
                Encoding.ASCII.GetBytes($"GET {page.AbsolutePath} HTTP/1.0\r\n\r\n"),
                timeoutCts.Token
            );
            using var reader = new StreamReader(new NetworkStream(socket));
            return (await reader.ReadLineAsync(timeoutCts.Token))?.Split(' ') is [_, "200", ..];
        }
        catch (Exception ex) when (ex is SocketException or IOException or OperationCanceledException)
        {
            return false;
        }
    }
}
