using Gantry.Model.Ids;
using Gantry.Model.Json;
using Gantry.Model.Services;

namespace Gantry.Model.Api;

/// <summary>A service as returned by the API.</summary>
/// <param name="State">
/// <c>running</c>, <c>updating</c>, <c>degraded</c>, <c>crash loop</c>, <c>stopped</c>, <c>removing</c>, or
/// <c>complete</c>: all tasks of a job have finished successfully. For a job by its mode, the state of its last run:
/// see <see cref="JobItem"/>.
/// </param>
/// <param name="Overrides">What <c>scale</c> and <c>update</c> changed since the deploy, one sentence each.</param>
/// <param name="Blocked">What prevents progress, for display; null when there is no problem.</param>
public sealed record ServiceItem(
    ServiceId Id,
    string Stack,
    string Name,
    string FullName,
    string State,
    ServiceMode Mode,
    string Image,
    int Wanted,
    int Running,
    int InService,
    int Revision,
    IReadOnlyList<string> Ports,
    IReadOnlyList<string> Overrides,
    [property: Masked(QuotesContainer = true)] string? Blocked,
    DateTimeOffset CreatedAt,
    DateTimeOffset UpdatedAt,
    ServiceSpec Spec
)
{
    /// <summary>What is wrong with it; empty if nothing is.</summary>
    public IReadOnlyList<Condition> Conditions
    {
        get;
        init => field = value ?? [];
    } = [];
}

/// <summary>A request to change the replica count of a service.</summary>
public sealed record ScaleRequest(int Replicas);
