using Microsoft.JSInterop;

namespace Gantry.Web.Client;

/// <summary>
/// Provides the server's time in the user's time zone. All times on pages come from the server, and the browser runtime
/// supports only UTC.
/// </summary>
public sealed class BrowserTimeProvider(IJSRuntime browser) : TimeProvider
{
    /// <summary>A <c>Date</c> header has whole seconds, and servers renew it once a second.</summary>
    private static readonly TimeSpan Inaccuracy = TimeSpan.FromSeconds(3);

    private TimeSpan _serverAhead;

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + _serverAhead;

    /// <summary>Returns a time in the user's zone, with the offset that the zone has on that day.</summary>
    public DateTimeOffset ToLocal(DateTimeOffset at)
    {
        var minutes = ((IJSInProcessRuntime)browser).Invoke<int>(
            "gantry.minutesAheadOfUtc",
            at.ToUnixTimeMilliseconds()
        );
        return at.ToOffset(TimeSpan.FromMinutes(minutes));
    }

    /// <summary>Formats a time in the user's zone, to the minute, and without the year if that is this one.</summary>
    public string Format(DateTimeOffset at)
    {
        var local = ToLocal(at);
        return local.Year == GetUtcNow().Year ? $"{local:ddd d MMM HH:mm}" : $"{local:d MMM yyyy HH:mm}";
    }

    /// <param name="date">The <c>Date</c> header of a response that has just arrived.</param>
    /// <param name="sent">Timestamp of its request: the header was written at some moment since then.</param>
    public void Synchronize(DateTimeOffset date, long sent)
    {
        if ((date - GetUtcNow()).Duration() > Inaccuracy + GetElapsedTime(sent))
            _serverAhead = date - base.GetUtcNow();
    }
}
