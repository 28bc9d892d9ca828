using Gantry.Model.Nodes;
using Gantry.Model.Sources;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources.Builds;

/// <summary>Decides which build runs where: one at a time on each builder, and previews last. Pure.</summary>
internal static class BuildQueue
{
    /// <summary>Lists the nodes that have the label, also those that cannot build now.</summary>
    public static IEnumerable<Node> ListBuilders(Snapshot state) =>
        state.Nodes.Where(node => !node.HasNoWorker && node.Labels.GetValueOrDefault(ClusterBuild.NodeLabel) == "true");

    public static string GetArchitecture(Node node) => PlatformFilter.NormalizeArchitecture(node.Facts.Architecture);

    /// <returns>The node on which the build of a source may start now; null if it must wait.</returns>
    public static Node? FindTurn(Snapshot state, GitSource source)
    {
        var (architecture, cache) = (source.Build!.Architecture, ClusterBuild.GetCacheVolume(source.Stack));
        if (ListWaiting(state, architecture).FirstOrDefault()?.Stack != source.Stack)
            return null;

        return ListFree(state, architecture).MaxBy(node => node.MadeVolumes?.Any(volume => volume.Name == cache));
    }

    /// <summary>Whether the running build of a preview must make way for that of a stack that is no preview.</summary>
    public static bool MustYield(Snapshot state, GitSource source) =>
        state.IsPreview(source.Stack)
        && ListWaiting(state, source.Build!.Architecture).Any(other => !state.IsPreview(other.Stack))
        && !ListFree(state, source.Build.Architecture).Any();

    /// <summary>Whether a job is building on the node, or still stopping there.</summary>
    private static bool IsBusy(Snapshot state, Node node) =>
        state
            .Services.Where(service => ClusterBuild.IsJob(service) && BuilderSpec.RunsOn(service, node))
            .Any(job =>
                state.GetRuns(job.Id).Any(run => !run.HasFinished) || state.GetTasks(job.Id).Any(task => !task.HasEnded)
            );

    private static IEnumerable<Node> ListFree(Snapshot state, string architecture) =>
        ListBuilders(state)
            .Where(node => node.TakesTasks && GetArchitecture(node) == architecture && !IsBusy(state, node));

    private static IEnumerable<GitSource> ListWaiting(Snapshot state, string architecture) =>
        state
            .GetAll<GitSource>()
            .Where(source =>
                source.Build is { Stage: CommitBuildStage.Building, Job: null } build
                && build.Architecture == architecture
            )
            .OrderBy(source => (state.IsPreview(source.Stack), source.Build!.Operation));
}
