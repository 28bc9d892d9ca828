using System.Diagnostics;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Model.Api;

namespace Gantry.Manager.Transport;

/// <summary>Maps the outcome of a change to an HTTP response.</summary>
internal static class ChangeResponseMapper
{
    /// <exception cref="ApiProblemException">The change was refused.</exception>
    public static void ThrowIfRefused(StackChangeReport report)
    {
        if (report.Outcome.IsRefusal)
            throw new ApiProblemException(ToProblem(report.Outcome));
    }

    /// <param name="isMinimal">Whether to omit the details of the plan from the response.</param>
    /// <exception cref="ApiProblemException">The change was refused.</exception>
    public static ApiResponse ToResponse(StackChangeReport report, bool isMinimal)
    {
        ThrowIfRefused(report);
        return ToSuccessResponse(report, isMinimal);
    }

    public static ApiProblem ToProblem(StackChangeOutcome refusal) =>
        CreateError(refusal).Problem.WithNextStep(refusal.NextStep) with
        {
            MissingFiles = refusal.MissingFiles is [] ? null : refusal.MissingFiles,
            MissingSecrets = refusal.MissingSecrets is [] ? null : refusal.MissingSecrets,
        };

    /// <summary>Returns the text that the API has for a refusal, with one line for each of its problems.</summary>
    public static string Describe(StackChangeOutcome refusal)
    {
        var problem = ToProblem(refusal);
        return string.Join('\n', [problem.Detail, .. problem.Problems ?? []]);
    }

    private static ApiProblemException CreateError(StackChangeOutcome refusal) =>
        refusal switch
        {
            StackChangeOutcome.NotFound(var reason) => ApiProblemFactory.CreateNotFound(reason),
            StackChangeOutcome.Conflict(var reason) => ApiProblemFactory.CreateConflict(reason),
            StackChangeOutcome.PreconditionFailed(var failure) => ApiProblemFactory.CreatePreconditionFailed(failure),
            StackChangeOutcome.Rejected { FileConflicts: [_, ..] conflicts } => ApiProblemFactory.CreateFileConflict(
                conflicts
            ),
            StackChangeOutcome.Rejected { Problems: { Count: > 1 } problems } => ApiProblemFactory.CreateRefused(
                problems
            ),
            StackChangeOutcome.Rejected(var reason) => ApiProblemFactory.CreateRefused(reason),
            StackChangeOutcome.NoBuilder(var reason) => ApiProblemFactory.CreateNoBuilder(reason),
            StackChangeOutcome.Dangerous => ApiProblemFactory.CreateDangerous(refusal.Dangers),
            StackChangeOutcome.Forbidden(var reason) => ApiProblemFactory.CreateForbidden(reason),
            StackChangeOutcome.InvalidCompose(var problems) => ApiProblemFactory.CreateInvalidCompose(problems),
            _ => throw new UnreachableException($"Unexpected result of the change: {refusal}."),
        };

    private static ApiResponse ToSuccessResponse(StackChangeReport report, bool isMinimal)
    {
        var groups = report.GroupWarnings();
        if (report.Outcome is StackChangeOutcome.Unchanged { Reason: { } reason } unchanged)
            groups.Add(new(WarningGroup.Status, [$"{reason} {unchanged.Advice}".TrimEnd()]));
        var body = ToBody(report, groups, isMinimal);
        var status = report is { DeploymentId: null, BuildingCommit: null } ? 200 : 202;
        return ApiResponse.FromJson(body) with
        {
            Status = status,
            Progress = FindProgress(report, body.Plan.Stack)?.Path,
        };
    }

    private static ApiRequest<ChangeProgress>? FindProgress(StackChangeReport report, string stack)
    {
        if (report is { IsDryRun: false, BuildingCommit: { } commit })
            return SourceApi.GetProgress.Bind(stack).WithQuery("commit", commit);
        return report.DeploymentId is { } id ? DeploymentApi.GetProgress.Bind($"{id}") : null;
    }

    /// <param name="report">Of a change that was not refused.</param>
    public static StackChangeResponse ToBody(StackChangeReport report, List<WarningGroup> groups, bool isMinimal)
    {
        var plan = report.Plan(isMinimal) ?? throw new UnreachableException("A successful change has no plan.");
        return new StackChangeResponse(
            report.DeploymentId,
            report.Revision.ToString(),
            plan,
            [.. groups.SelectMany(group => group.Messages)]
        )
        {
            Run = (report.Outcome as StackChangeOutcome.CommandStarted)?.Run,
            Diff = report.Diff,
            BuildingCommit = report.BuildingCommit,
            WarningGroups = groups is [] ? null : groups,
            Dangers = report.Outcome.Dangers is [] ? null : report.Outcome.Dangers,
        };
    }
}
