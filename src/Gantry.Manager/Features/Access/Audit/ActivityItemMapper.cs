using System.Runtime.CompilerServices;
using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Planning;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Audit;

/// <summary>Gives an entry of the activity its difference and its page.</summary>
internal sealed class ActivityItemMapper
{
    /// <summary>By the noun of an event's type.</summary>
    private static readonly Dictionary<string, string> Pages = new()
    {
        ["backup"] = "backups",
        ["ca"] = "managers",
        ["certificate"] = "ingress",
        ["cluster"] = "settings",
        ["credential"] = "settings?tab=tokens",
        ["group"] = "settings?tab=users",
        ["image"] = "images",
        ["join_token"] = "nodes",
        ["manager"] = "managers",
        ["network"] = "networks",
        ["node"] = "nodes",
        ["notification"] = "notifications",
        ["operation"] = "provisioning",
        ["resource"] = "provisioning",
        ["restore"] = "backups",
        ["secret"] = "secrets",
        ["upgrade"] = "managers",
        ["user"] = "settings?tab=users",
        ["volume"] = "volumes",
    };

    /// <summary>A search needs the differences of all stored revisions, and each takes a comparison of all services.</summary>
    private readonly ConditionalWeakTable<StackRevision, List<string>> _differences = [];

    public ActivityItem ToItem(Snapshot state, ActivityEntry entry)
    {
        var happened = entry.Event;
        var deployment = happened.DeploymentId is { } id ? state.Find(id) : null;
        return new ActivityItem(
            $"{entry.Id}",
            happened.At,
            happened.Actor ?? "unknown",
            happened.Type,
            happened.Message,
            happened.Stack,
            CompareRevisions(state, deployment) ?? happened.Difference ?? [],
            deployment is null ? FindPage(state, happened) : $"deployments/{deployment.Id}"
        )
        {
            Token = happened.Token,
        };
    }

    /// <returns>Null unless both revisions are still stored. Only then can their values be masked.</returns>
    private List<string>? CompareRevisions(Snapshot state, Deployment? deployment)
    {
        if (deployment is not { Service: null })
            return null;

        var from = state.FindStackRevision(deployment.Stack, deployment.FromRevision);
        var to = state.FindStackRevision(deployment.Stack, deployment.ToRevision);
        var isOfEarlierStack = deployment.CreatedAt < state.FindStack(deployment.Stack)?.CreatedAt;
        if (from is null || to is null || isOfEarlierStack)
            return null;

        return _differences.GetValue(to, _ =>
            EventDifference.Limit(StackRevisionDiffBuilder.Diff(from, to).Changes) ?? []
        );
    }

    private static string? FindPage(Snapshot state, ClusterEvent happened)
    {
        var noun = happened.Type.Split('.')[0];
        if (happened.Stack is { } stack && state.FindStack(stack) is not null)
            return GetStackPage(state, happened, noun);

        return noun == "node" && happened.NodeId is { } id && state.Find(id) is { } node
            ? $"nodes/{node.Name}"
            : Pages.GetValueOrDefault(noun);
    }

    private static string GetStackPage(Snapshot state, ClusterEvent happened, string noun)
    {
        if (happened.Service is { } name && state.FindService(happened.Stack!, name) is { } service)
            return service.Spec.Mode.IsJob ? $"jobs?job={service.FullName}" : $"services/{service.FullName}";

        var tab = (noun, happened.Type) switch
        {
            ("backup" or "volume", _) => "data",
            ("secret", _) or (_, EventType.StackVariablesChanged) => "variables",
            (_, EventType.StackDeployed) => "releases",
            _ => "overview",
        };
        return $"stacks/{happened.Stack}?tab={tab}";
    }
}
