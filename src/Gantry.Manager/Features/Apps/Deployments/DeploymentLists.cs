using Gantry.Manager.Transport;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Deployments;

/// <summary>Defines the watchable lists for deployments, and the changes that affect them.</summary>
internal static class DeploymentLists
{
    /// <param name="stack">The stack to list, or null for all stacks.</param>
    /// <param name="isBrief">Whether to omit <see cref="Deployment.Tasks"/>.</param>
    public static WatchableList<Deployment> Create(string? stack, bool isBrief) =>
        new(
            state =>
                (stack is null ? state.Deployments : state.GetDeployments(stack))
                    .OrderByDescending(d => d.CreatedAt)
                    .ThenBy(d => d.Id)
                    .Select(d => ToListItem(d, isBrief)),
            item => item.Id.ToString(),
            (state, id) => state.Find(DeploymentId.Parse(id)) is { } found ? ToListItem(found, isBrief) : null,
            (_, change) =>
                change is ObjectChange.Of<Deployment> { Latest: var deployment }
                && (stack is null || deployment.Stack == stack)
                    ? [deployment.Id.ToString()]
                    : []
        )
        {
            PartFor = (_, item, caller) => caller.CanSee(item.Stack) ? item : null,
        };

    private static Deployment ToListItem(Deployment deployment, bool isBrief) =>
        isBrief ? deployment with { Tasks = [] } : deployment;
}
