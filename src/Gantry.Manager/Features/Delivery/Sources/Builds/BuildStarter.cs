using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Model.NodeOperations;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Delivery.Sources.Builds;

/// <summary>Queues the build of a commit. It takes the place of an earlier build of the source. Pure.</summary>
internal static class BuildStarter
{
    /// <param name="source">Is stored with the commit and its build.</param>
    /// <exception cref="ChangeRefusedException">No node can build it.</exception>
    public static StackChangeOutcome Start(
        ChangeContext context,
        GitSource source,
        CommitFiles files,
        RequestContext call
    )
    {
        var (tx, name, commit) = (context.Tx, source.Stack, files.Checkout.Commit);
        if (tx.State.FindStack(name) is { IsRemoved: true })
            return new StackChangeOutcome.Rejected($"Stack {name} is being removed. Try again when it is gone.");
        if (tx.State.FindStack(name) is { IsStopped: true })
            return new StackChangeOutcome.Rejected(
                $"Stack {name} is stopped, so it cannot run the build of commit {commit}. "
            )
            {
                NextStep = NextSteps.StartStack(name),
            };

        var architecture = files.Images.ChooseArchitecture(tx.State, name);

        // The job needs a stack. Before its first deploy, that has revision 0.
        if (tx.State.FindStack(name) is null)
            tx.Put(new Stack(name, 0, 0, context.Now, context.Now, context.Actor.Name));

        var timeout = source.Settings.ImageTimeout is { Ticks: > 0 } given ? given : GitSettings.DefaultImageTimeout;
        var operation = new NodeOperationBatch(context).Add(
            NodeOperationType.BuildCommit,
            $"source/{name}",
            node: null,
            timeout
        );
        var build = new CommitBuild(
            commit.Id,
            operation.Id,
            architecture,
            files.Images.ListTags(architecture),
            source.UpdatedAt
        )
        {
            IsRebuild = files.Checkout.IsRebuild,
            Answers = call.IsUnattended ? null : new(call.AcceptedDangers, call.FileAnswers),
        };
        tx.Put(source.StartBuild(commit, build));
        context.RecordEvent(
            SourceEventType.Building,
            $"Commit {commit} of stack {name} needs a build of {files.Images.FormatMissing()}.",
            name
        );
        return new StackChangeOutcome.Unchanged(name) { BuildingCommit = commit.Id };
    }
}
