namespace Gantry.Model.Services;

/// <summary>Keeps a copy of the volumes of each task on another node: <c>x-gantry.standby</c>.</summary>
/// <param name="Interval">The time from the end of one sync to the start of the next.</param>
public sealed record StandbyPolicy(TimeSpan Interval)
{
    public static readonly TimeSpan DefaultInterval = TimeSpan.FromMinutes(1);
    public static readonly TimeSpan DefaultMaxPause = TimeSpan.FromSeconds(30);

    /// <summary>A longer pause is ended, and fails the sync. Null: <see cref="DefaultMaxPause"/>.</summary>
    public TimeSpan? MaxPause { get; init; }
}
