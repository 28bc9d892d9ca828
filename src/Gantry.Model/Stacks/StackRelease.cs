using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Json;
using Gantry.Model.Services;

namespace Gantry.Model.Stacks;

/// <summary>
/// Records the changes of a stack revision and the previous services, so that a deploy can wait and roll back as a
/// whole. Kept until every changed service is stable or, after a failure, until the next deploy.
/// </summary>
/// <param name="Revision">The <see cref="StackRevision"/> that is released.</param>
/// <param name="StartedAt">When that revision was deployed.</param>
public sealed record StackRelease(int Revision, DateTimeOffset StartedAt)
{
    /// <summary>The changed services, by name. Unchanged services have no entry.</summary>
    public IReadOnlyDictionary<string, ReleasedService> Services
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, ReleasedService>.Empty;
    } = ReadOnlyDictionary<string, ReleasedService>.Empty;

    /// <summary>False if no earlier revision has worked, and for a release that is itself a rollback.</summary>
    public bool CanRollBack { get; init; }

    /// <summary>
    /// Services and jobs whose failure leaves the rest of the stack alone (<c>rollback: service</c>).
    /// </summary>
    public IReadOnlyList<string> Independent
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// Unchanged services that were failing before the release. Their failures do not count against it.
    /// </summary>
    public IReadOnlyList<string> AlreadyFailing
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The revision that a rollback returns to; null if there is none, or it is not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? PreviousRevision { get; init; }

    /// <summary>The stored variables whose new values a rollback leaves unapplied. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? ChangedVariables
    {
        get;
        init => field = value is [] ? null : value;
    }

    /// <summary>Why the stack is rolled back. Null while it is not.</summary>
    public ReleaseFailure? Failure { get; init; }
}

/// <summary>One service that a release adds, changes or removes.</summary>
/// <param name="Previous">The spec that a rollback restores; null if the release adds the service.</param>
public sealed record ReleasedService(ServiceSpec? Previous)
{
    /// <summary>The release removes the service.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>The previous version was never in service.</summary>
    public bool WasBroken { get; init; }

    /// <summary>The <c>pre_deploy</c> jobs that must complete before the new version starts.</summary>
    public IReadOnlyList<string> HeldBy
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Why the rollback of the stack leaves this change in place, for display. Null: it does not.</summary>
    public string? KeptBecause { get; init; }

    /// <summary>The rollback of the stack has restored the previous spec.</summary>
    public bool IsUndone { get; init; }

    /// <summary>Whether a rollback of the stack has yet to undo this change.</summary>
    public bool IsToBeUndone => !IsUndone && KeptBecause is null;
}

/// <summary>The failure that triggers the rollback of a stack.</summary>
/// <param name="Service">The service or job that failed.</param>
/// <param name="Reason">User-facing text.</param>
public sealed record ReleaseFailure(string Service, [property: Masked(QuotesContainer = true)] string Reason);
