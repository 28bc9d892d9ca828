using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Jobs;
using Gantry.Model.Sources;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>Decides which status a source must post next. Pure.</summary>
internal static class CommitStatusRules
{
    /// <returns>The status of the source's commit first, then those of older commits that are still shown as pending, also for removed previews; null if none is due.</returns>
    public static CommitStatus? FindNext(Snapshot state, GitSource source)
    {
        if (source is not { Reporting: { } reporting, Commit.Id: var commit })
            return null;
        var current = ToStatus(source, FindOutcome(state, source));
        if (current != reporting.Posted)
            return current;
        return (reporting.PendingCommits ?? [])
            .Where(older => older != commit)
            .Select(older => new CommitStatus(older, GetOwnOutcome(state, source.Stack, older)))
            .FirstOrDefault(status => status.Outcome != CommitOutcome.Pending)
            ?? (reporting.PreviewStatuses is [var first, ..] ? first : null);
    }

    /// <summary>Whether the removed preview of a status was created again at that commit, and so posts its own.</summary>
    public static bool IsObsolete(Snapshot state, CommitStatus status) =>
        status.Preview is { } preview && state.FindByName<GitSource>(preview)?.Commit?.Id == status.Commit;

    /// <summary>Returns what a status links to: the site, or the page of the web UI that shows the failure; null for nothing.</summary>
    /// <param name="webUi">The URL of the web UI, with a slash at its end.</param>
    public static string? FindLink(Snapshot state, GitSource source, CommitStatus status, string webUi)
    {
        if (status.Outcome == CommitOutcome.Deployed)
            return FindUrl(state, source.Stack);

        var hasFailed = status is { Outcome: CommitOutcome.Refused or CommitOutcome.Failed, Preview: null };
        return hasFailed && webUi != "" ? webUi + GetFailurePage(state, source, status) : null;
    }

    /// <summary>Returns a preview's own URL, or the first one of a stack that has a host name; null if there is none.</summary>
    public static string? FindUrl(Snapshot state, string stack) =>
        state
            .GetServices(stack)
            .SelectMany(service => service.Spec.Ingress)
            .SelectMany(
                route => route.ListAddresses().Where(address => address.Host is not (null or ['*', ..])),
                (route, address) => new ServiceUrl(address.Host, address.Prefix, route.Tls)
            )
            .MinBy(url =>
                state.FindStack(stack)?.Preview is { } preview && (url.Hostname != preview.GetHost() || url.Path != "")
            )
            ?.Format(server: "");

    // The page of a stack shows only its newest commit. That of a job stays for as long as the build's log does.
    private static string GetFailurePage(Snapshot state, GitSource source, CommitStatus status)
    {
        if (
            status.Outcome == CommitOutcome.Failed
            && state.GetDeployments(source.Stack).LastOrDefault(deployment => deployment.Commit == status.Commit)
                is { } release
        )
            return $"deployments/{release.Id}";

        var job =
            source.Build is { Job: { } name } build && build.Commit == status.Commit
                ? state.FindService(source.Stack, name)
                : null;
        return job is not null && state.GetRuns(job.Id).LastOrDefault() is { State: not JobRunState.Succeeded } run
            ? $"jobs?job={job.FullName}&run={run.Number}"
            : $"stacks/{source.Stack}";
    }

    private static CommitStatus ToStatus(GitSource source, CommitOutcome outcome) =>
        new(source.Commit!.Id, outcome)
        {
            Variables = outcome == CommitOutcome.Hidden ? string.Join(", ", source.HiddenVariables!) : null,
        };

    private static CommitOutcome FindOutcome(Snapshot state, GitSource source)
    {
        if (source.Refusal is not null)
            return CommitOutcome.Refused;
        if (source is { Wait: not null } or { Build.Stage: CommitBuildStage.Building or CommitBuildStage.Deferred })
            return CommitOutcome.Pending;
        var last = SourceStateReader.FindLastRelease(state, source.Stack);
        if (last is { Kind: DeploymentTrigger.Rollback })
            return CommitOutcome.RolledBack;

        return SourceStateReader.ReadDeployed(state, source).State switch
        {
            "current" => CommitOutcome.Deployed,
            "failed" => CommitOutcome.Failed,
            "outdated" => CommitOutcome.Pending,
            "deploying" when last?.Commit is not null => CommitOutcome.Pending,
            _ when source.HiddenVariables is not null && SourceStateReader.HasCommit(state, source) =>
                CommitOutcome.Hidden,
            _ => FindOutcomeAfterChange(state, source),
        };
    }

    private static CommitOutcome FindOutcomeAfterChange(Snapshot state, GitSource source)
    {
        var known = HasFinalStatus(source)
            ? source.Reporting!.Posted!.Outcome
            : GetOwnOutcome(state, source.Stack, source.Commit!.Id);
        if (known is not (CommitOutcome.Deployed or CommitOutcome.Hidden))
            return known;

        // A new digest or another number of replicas says nothing about the commit.
        return SourceStateReader.HasCommit(state, source) ? CommitOutcome.Deployed : CommitOutcome.Replaced;
    }

    private static bool HasFinalStatus(GitSource source) =>
        source.Reporting?.Posted is { Outcome: not CommitOutcome.Pending } posted && posted.Commit == source.Commit?.Id;

    private static CommitOutcome GetOwnOutcome(Snapshot state, string stack, string commit) =>
        state.GetDeployments(stack).LastOrDefault(deployment => deployment.Commit == commit)?.State switch
        {
            DeploymentState.Running => CommitOutcome.Pending,
            DeploymentState.Succeeded => CommitOutcome.Deployed,
            DeploymentState.Failed => CommitOutcome.Failed,
            DeploymentState.Superseded or DeploymentState.Unrecognized or null or _ => CommitOutcome.Skipped,
        };
}
