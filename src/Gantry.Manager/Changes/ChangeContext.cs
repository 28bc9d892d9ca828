using System.Diagnostics;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Changes;

/// <summary>All external input of a change, so that a dry run and the real change have the same result.</summary>
/// <param name="Actor">Who requested the change, as shown in events and deployments.</param>
internal sealed record ChangeContext(Transaction Tx, Actor Actor, DateTimeOffset Now, IdGenerator Ids)
{
    private readonly string? _traceParent =
        Activity.Current is { } span && span.Source == ManagerMetrics.Traces ? span.Id : null;

    /// <summary>Records a requested change as a deployment; the reconcile loop then tracks its progress.</summary>
    /// <param name="service">The service, or null for the whole stack.</param>
    public Deployment Begin(
        DeploymentTrigger kind,
        string stack,
        string? service,
        int from,
        int to,
        int? replicas = null
    )
    {
        var deployment = new Deployment(
            Ids.CreateDeploymentId(),
            stack,
            service,
            kind,
            from,
            to,
            DeploymentState.Running,
            Actor.Name,
            Now
        )
        {
            Replicas = replicas,
            TraceParent = _traceParent,
        };
        Tx.Put(deployment);
        return deployment;
    }

    /// <summary>Records a change of a single service: the stack's revision is unchanged.</summary>
    public Deployment Begin(DeploymentTrigger kind, Service service, int? replicas = null)
    {
        var revision = Tx.State.FindStack(service.Stack)?.Revision ?? 0;
        return Begin(kind, service.Stack, service.Name, revision, revision, replicas);
    }

    /// <summary>Reports that there is nothing to change; an earlier change may still be in progress.</summary>
    /// <param name="service">The service, or null for the whole stack.</param>
    public StackChangeOutcome.Unchanged ReportUnchanged(string stack, string? service, string reason)
    {
        var newest = FindLatestDeployment(stack, service);
        return new StackChangeOutcome.Unchanged(stack, reason)
        {
            UnderWay = newest is { State: DeploymentState.Running } ? newest.Id : null,
        };
    }

    /// <summary>The last deployment of the whole stack, or of this service alone if that is newer.</summary>
    public Deployment? FindLatestDeployment(string stack, string? service) =>
        Tx.State.GetDeployments(stack).LastOrDefault(d => d.Service is null || d.Service == service);

    public void RecordEvent(string type, string message, string? stack = null, string? service = null) =>
        Tx.AddEvent(Actor.CreateEvent(Now, type, message) with { Stack = stack, Service = service });
}
