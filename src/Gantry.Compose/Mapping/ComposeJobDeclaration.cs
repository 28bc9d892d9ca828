using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary><c>x-gantry.job</c> while its keys are being read.</summary>
internal sealed class ComposeJobDeclaration
{
    public JobPolicy Policy { get; set; } = JobPolicy.Default;

    /// <summary>The job settings, or null if they add nothing to the service's other settings.</summary>
    public JobPolicy? Settings => Policy == JobPolicy.Default ? null : Policy;

    public ValueWithPosition<int>? Completions { get; set; }

    public ValueWithPosition<int>? Retries { get; set; }

    public ValueWithPosition<TimeSpan>? Backoff { get; set; }
}
