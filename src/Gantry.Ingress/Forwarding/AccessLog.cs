using System.Buffers;
using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Gantry.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gantry.Ingress.Forwarding;

/// <summary>
/// Writes a line for each request in the combined log format, which most tools read, followed by the service, the
/// milliseconds and what has failed. If the disk is too slow, lines are dropped so that responses are not delayed.
/// </summary>
internal sealed class AccessLog(TimeProvider time)
{
    private const int MaxPendingLines = 100_000;

    /// <summary>Lines logged within this interval are written together.</summary>
    private static readonly TimeSpan FlushInterval = TimeSpan.FromMilliseconds(100);

    private static readonly SearchValues<char> UnsafeCharacters = SearchValues.Create([
        .. Enumerable.Range(0, 256).Select(c => (char)c).Where(c => char.IsControl(c) || c == '"'),
    ]);

    private readonly Channel<string> _lines = Channel.CreateBounded<string>(
        new BoundedChannelOptions(MaxPendingLines) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true }
    );

    private volatile FormattedTime? _time;

    /// <summary>Adds a failed action and its cause to the request's log line.</summary>
    public static void RecordFailure(HttpContext http, string description, Exception? cause)
    {
        for (; cause is not null; cause = cause.InnerException)
            description += description.Contains(cause.Message, StringComparison.Ordinal)
                ? ""
                : $": {cause.Message.TrimEnd('.')}";
        http.Features.Set(new Failure(description));
    }

    public void Write(HttpContext http, string service, TimeSpan elapsed)
    {
        var request = http.Request;
        var target = http.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "";
        var failure = http.Features.Get<Failure>() is { } noted ? $" \"{Sanitize(noted.Reason)}\"" : "";
        _lines.Writer.TryWrite(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{ClientAddress.FromContext(http)} - - [{FormatTime()} +0000] \"{request.Method} {Sanitize(target)} {request.Protocol}\" {http.Response.StatusCode} {http.Response.ContentLength?.ToString(CultureInfo.InvariantCulture) ?? "-"} \"{Sanitize(request.Headers.Referer.ToString())}\" \"{Sanitize(request.Headers.UserAgent.ToString())}\" {Sanitize(request.Headers.Host.ToString())} {service} {(long)elapsed.TotalMilliseconds}{failure}\n"
            )
        );
    }

    /// <summary>Writes to the file until cancelled, then flushes the remaining lines.</summary>
    public async Task RunAsync(RotatingLogFile file, CancellationToken ct)
    {
        while (!ct.IsCancellationRequested)
        {
            await ((Task)_lines.Reader.WaitToReadAsync(ct).AsTask()).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing
            );
            await Task.Delay(FlushInterval, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                await WriteWaitingAsync(file);
            }
            catch (IOException)
            {
                // The disk is full. Requests are still served.
                await Task.Delay(TimeSpan.FromSeconds(1), time, ct)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private string FormatTime()
    {
        var now = time.GetUtcNow();
        if (_time is { } last && last.Second == now.ToUnixTimeSeconds())
            return last.Text;

        var text = now.ToString("dd/MMM/yyyy:HH:mm:ss", CultureInfo.InvariantCulture);
        _time = new(now.ToUnixTimeSeconds(), text);
        return text;
    }

    private async Task WriteWaitingAsync(RotatingLogFile file)
    {
        var text = new StringBuilder();
        while (_lines.Reader.TryRead(out var line))
            text.Append(line);
        await file.AppendAsync(Encoding.UTF8.GetBytes(text.ToString()));
    }

    // Prevent clients from injecting log lines.
    private static string Sanitize(string text) =>
        text.Length == 0 ? "-"
        : text.AsSpan().ContainsAny(UnsafeCharacters)
            ? string.Concat(text.Select(c => UnsafeCharacters.Contains(c) ? '?' : c))
        : text;

    private sealed record Failure(string Reason);

    private sealed record FormattedTime(long Second, string Text);
}
