using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;

namespace Gantry.Manager.Transport;

/// <summary>Turns the dry run of a change of a stack or a service into its review, and decides its risk. Pure.</summary>
internal static class StackChangeReviewer
{
    /// <param name="hasStackETag">Whether the route takes the ETag of the stack in <c>If-Match</c>.</param>
    /// <exception cref="ApiProblemException">The change was refused.</exception>
    public static ChangeReview Review(StackChangeReport report, bool hasStackETag)
    {
        ChangeResponseMapper.ThrowIfRefused(report);
        var change = ChangeResponseMapper.ToBody(report, ListWarnings(report), isMinimal: false);
        var deployment = report.Outcome is StackChangeOutcome.DeploymentStarted started
            ? report.Tried?.After.Find(started.DeploymentId)
            : null;
        var review = report.Announce(Assess(report, change, deployment)).Review;
        var effects = deployment is null
            ? DescribeWithoutDeployment(report)
            : StackChangeEffects.List(report.Tried!, deployment, change.Plan);
        return review with
        {
            Effects = [.. review.Effects, .. effects],
            Change = change,
            Dangers = report.Outcome.Dangers,
            Tag = hasStackETag ? change.Plan.FromTag : null,
        };
    }

    private static ChangeReview Assess(StackChangeReport report, StackChangeResponse change, Deployment? deployment)
    {
        if (deployment is null)
            return new(change.Dangers is null ? ChangeRisk.None : ChangeRisk.Disruption, []);
        if (report.Tried!.After.FindStack(deployment.Stack) is { IsRemoved: true })
            return ChangeReview.Destructive(deployment.Stack);
        var isDisruptive =
            change.Dangers is not null || (!report.IsRoutine && Disrupts(report.Tried, change, deployment));
        return new(isDisruptive ? ChangeRisk.Disruption : ChangeRisk.None, []);
    }

    private static bool Disrupts(TriedChange tried, StackChangeResponse change, Deployment deployment) =>
        deployment.Kind switch
        {
            DeploymentTrigger.Restart => false,
            DeploymentTrigger.Scale => deployment.Replicas == 0,
            DeploymentTrigger.Start => change.Warnings.Count > 0,
            DeploymentTrigger.Stop or DeploymentTrigger.Remove or DeploymentTrigger.Rollback => true,
            DeploymentTrigger.Deploy or DeploymentTrigger.Update or DeploymentTrigger.Unrecognized or _ => TakesAway(
                change.Plan
            )
                || StackChangeEffects.ListWaitingServices(tried.Before, deployment).Count > 0,
        };

    private static bool TakesAway(StackChangePlan plan) =>
        plan.RemovedEndpoints is not null
        || plan.Services.SelectMany(service => service.Tasks.Select(task => task.Kind).Append(service.Kind))
            .Concat(plan.Networks.Concat(plan.Volumes).Select(resource => resource.Kind))
            .Any(kind => kind is PlannedChangeType.Replace or PlannedChangeType.Remove);

    private static IEnumerable<string> DescribeWithoutDeployment(StackChangeReport report) =>
        report.Outcome switch
        {
            StackChangeOutcome.Unchanged { Reason: { } reason } => [reason],
            StackChangeOutcome.Unchanged unchanged => [$"No service of {unchanged.Stack} changes."],
            StackChangeOutcome.CommandStarted command =>
            [
                $"The command runs in a new container of {command.Run.Stack}.",
            ],
            _ => [],
        };

    // A review has the dangers as data, and its reader has no option to add.
    private static List<WarningGroup> ListWarnings(StackChangeReport report) =>
        [
            .. from groups in report.GroupWarnings()
            let messages = groups
                .Messages.Except(report.Review.Effects)
                .Where(message =>
                    !report.Outcome.Dangers.Any(danger => message.EndsWith(danger.Describe(), StringComparison.Ordinal))
                )
                .Select(RemoveAcceptAdvice)
                .ToList()
            where messages.Count > 0
            select groups with
            {
                Messages = messages,
            },
        ];

    /// <summary>A warning that names the option does so after the sentences that describe the problem.</summary>
    private static string RemoveAcceptAdvice(string warning)
    {
        var option = warning.IndexOf($" --{Danger.AcceptParameter}", StringComparison.Ordinal);
        var end = option < 0 ? -1 : warning.LastIndexOf(". ", option, StringComparison.Ordinal);
        return end < 0 ? warning : warning[..(end + 1)];
    }
}
