using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>A probe while its keys are being read.</summary>
internal sealed class HealthProbeDeclaration
{
    private HealthProbe? _probe;

    public TimeSpan? Interval { get; set; }

    public TimeSpan? Timeout { get; set; }

    public TimeSpan StartPeriod { get; set; }

    public int Retries { get; set; } = 3;

    /// <summary>Sets the kind of probe; only one is allowed per probe.</summary>
    public void Set(YamlValue value, HealthProbe probe)
    {
        if (_probe is not null)
            value.ReportError(
                "bad_probe",
                $"{value.Path}: a probe can only have one of http, tcp and command.",
                "For more than one check, use a list in `probes:`."
            );
        _probe = probe;
    }

    public HealthProbe? Finish(YamlValue value)
    {
        if (_probe is null)
            value.ReportError("bad_probe", $"{value.Path} has no check.", "Add one of http, tcp or command.");
        return _probe is null
            ? null
            : _probe with
            {
                Interval = Interval,
                Timeout = Timeout,
                StartPeriod = StartPeriod,
                Retries = Retries,
            };
    }
}
