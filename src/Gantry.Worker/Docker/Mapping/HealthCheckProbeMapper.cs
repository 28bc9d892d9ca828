using Gantry.Model.Services;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker.Mapping;

/// <summary>
/// Turns the health check of a container, from its file or its image, into a probe that the worker can run. Pure.
/// </summary>
internal static class HealthCheckProbeMapper
{
    /// <summary>The engine's default number of retries for a health check.</summary>
    public const int DefaultRetries = 3;

    /// <summary>The engine's default for both interval and timeout.</summary>
    private static readonly TimeSpan DefaultDuration = TimeSpan.FromSeconds(30);

    private static readonly string[] DefaultShell = ["/bin/sh", "-c"];

    /// <summary>
    /// Returns a probe whose failures count only after it has passed once: the engine decides when a start has failed.
    /// Null if the container has no health check.
    /// </summary>
    public static HealthProbe? ToProbe(ContainerConfig config)
    {
        if (config.Healthcheck is not { Test: [("CMD" or "CMD-SHELL") and var kind, _, ..] test } check)
            return null;
        var shell =
            kind == "CMD" ? []
            : config.Shell is { Count: > 0 } own ? own
            : DefaultShell;
        return new HealthProbe(HealthProbeType.Command, Command: [.. shell, .. test.Skip(1)])
        {
            Interval = ToDuration(check.Interval),
            Timeout = ToDuration(check.Timeout),
            Retries = check.Retries is > 0 and var retries ? retries : DefaultRetries,
            StartPeriod = TimeSpan.MaxValue,
        };
    }

    private static TimeSpan ToDuration(long? nanoseconds) =>
        nanoseconds is > 0 and var specified
            ? TimeSpan.FromTicks(specified / TimeSpan.NanosecondsPerTick)
            : DefaultDuration;
}
