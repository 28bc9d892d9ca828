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

    private TimeZoneInfo? _zone;
    private TimeSpan _serverAhead;

    public override TimeZoneInfo LocalTimeZone =>
        _zone ??= TimeZoneInfo.CreateCustomTimeZone(
            "browser",
            TimeSpan.FromMinutes(((IJSInProcessRuntime)browser).Invoke<int>("gantry.minutesAheadOfUtc")),
            displayName: null,
            standardDisplayName: null
        );

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + _serverAhead;

    /// <param name="date">The <c>Date</c> header of a response that has just arrived.</param>
    /// <param name="sent">Timestamp of its request: the header was written at some moment since then.</param>
    public void Synchronize(DateTimeOffset date, long sent)
    {
        if ((date - GetUtcNow()).Duration() > Inaccuracy + GetElapsedTime(sent))
            _serverAhead = date - base.GetUtcNow();
    }
}
