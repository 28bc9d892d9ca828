namespace Gantry.Model.Threading;

/// <summary>Delays that double with each retry, from <paramref name="Initial"/> up to <paramref name="Max"/>.</summary>
public sealed record Backoff(TimeSpan Initial, TimeSpan Max)
{
    /// <param name="retries">The number of earlier retries: 0 for the first delay.</param>
    public TimeSpan GetDelay(int retries) =>
        TimeSpan.FromTicks((long)Math.Min(Math.ScaleB(Initial.Ticks, retries), Max.Ticks));
}
