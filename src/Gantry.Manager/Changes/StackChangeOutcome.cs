using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.ProjectFiles;
using Gantry.Orchestration.Dangers;

namespace Gantry.Manager.Changes;

/// <summary>The result of a change that a user requested. A closed set: the constructor is private.</summary>
internal abstract record StackChangeOutcome
{
    private StackChangeOutcome() { }

    /// <summary>Whether the change was refused, so that nothing may be committed.</summary>
    public bool IsRefusal => this is not (DeploymentStarted or CommandStarted or Unchanged);

    /// <summary>User settings that the change discards, and requests that have no effect; one sentence each.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Those <see cref="Warnings"/> that have a kind, worst first.</summary>
    public IReadOnlyList<WarningGroup> WarningGroups { get; private init; } = [];

    /// <summary>The dangers that were not accepted. A dry run reports them with its plan.</summary>
    public IReadOnlyList<Danger> Dangers { get; init; } = [];

    /// <summary>For a refusal: one of the <see cref="NextSteps"/>, or null.</summary>
    public NextStep? NextStep { get; init; }

    /// <inheritdoc cref="ApiProblem.MissingFiles"/>
    public IReadOnlyList<string> MissingFiles { get; init; } = [];

    /// <inheritdoc cref="ApiProblem.MissingSecrets"/>
    public IReadOnlyList<string> MissingSecrets { get; init; } = [];

    public StackChangeOutcome WithWarnings(IReadOnlyList<WarningGroup> groups) =>
        this with
        {
            Warnings = [.. Warnings, .. groups.SelectMany(group => group.Messages)],
            WarningGroups = [.. WarningGroups, .. groups.Where(group => group.Messages.Count > 0)],
        };

    /// <param name="Stack">The stack to show in the plan.</param>
    public sealed record DeploymentStarted(string Stack, DeploymentId DeploymentId) : StackChangeOutcome
    {
        /// <summary>Dangers that only the request shows, and not the state that it leads to.</summary>
        public IReadOnlyList<SuspectedDanger> Suspects { get; init; } = [];

        /// <summary>What would only be a warning is refused too.</summary>
        public bool IsStrict { get; init; }
    }

    /// <summary>The change has <see cref="Dangers"/>.</summary>
    public sealed record Dangerous : StackChangeOutcome;

    /// <summary>A one-off command was created. It changes no service, so it has no deployment.</summary>
    public sealed record CommandStarted(JobRun Run, IReadOnlyList<SuspectedDanger> Suspects) : StackChangeOutcome;

    /// <summary>The executor must ask the nodes, and apply the change again.</summary>
    public sealed record NeedsInspection(IReadOnlyList<SuspectedDanger> Suspects) : StackChangeOutcome;

    /// <summary>Nothing had to change.</summary>
    public sealed record Unchanged(string Stack, string? Reason = null) : StackChangeOutcome
    {
        /// <summary>
        /// The earlier change with the same result, if still in progress: a caller that repeats it waits for it too.
        /// </summary>
        public DeploymentId? UnderWay { get; init; }

        /// <inheritdoc cref="StackChangeResponse.BuildingCommit"/>
        public string? BuildingCommit { get; init; }

        /// <summary>A sentence with a command, which follows the reason on a command line; null if there is none.</summary>
        public string? Advice { get; init; }
    }

    public sealed record NotFound(string Reason) : StackChangeOutcome;

    /// <summary>The request is valid, but a resource that it needs is already in use.</summary>
    public sealed record Conflict(string Reason) : StackChangeOutcome;

    /// <summary>The object has changed since the caller last read it.</summary>
    public sealed record PreconditionFailed(PreconditionFailure Failure) : StackChangeOutcome;

    /// <summary>A field or change that is not supported, by name.</summary>
    public sealed record Rejected(string Reason) : StackChangeOutcome
    {
        /// <param name="problems">All reasons against it, one sentence each.</param>
        public static Rejected FromProblems(IReadOnlyList<string> problems) =>
            new(string.Join(" ", problems)) { Problems = problems };

        public static Rejected FromConflicts(IReadOnlyList<FileConflict> conflicts)
        {
            // The others are named when these are answered.
            const int MaxShown = 20;
            var shown = conflicts.Take(MaxShown).ToList();
            return FromProblems(shown.ConvertAll(conflict => conflict.Describe())) with { FileConflicts = shown };
        }

        /// <summary>The questions that a user must answer, if they are the reason.</summary>
        public IReadOnlyList<FileConflict> FileConflicts { get; private init; } = [];

        /// <summary>The individual reasons, if there are several.</summary>
        public IReadOnlyList<string> Problems { get; private init; } = [];
    }

    /// <summary>An image must be built, and no node may build.</summary>
    public sealed record NoBuilder(string Reason) : StackChangeOutcome;

    /// <summary>The change is possible, but this caller may not make it.</summary>
    public sealed record Forbidden(string Reason) : StackChangeOutcome;

    /// <param name="Problems">The formatted problems, with file, line and column.</param>
    public sealed record InvalidCompose(IReadOnlyList<string> Problems) : StackChangeOutcome;
}
