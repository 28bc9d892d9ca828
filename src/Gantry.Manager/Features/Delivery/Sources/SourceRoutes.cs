using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>The API routes for the git repositories that stacks follow. No route returns their credentials.</summary>
internal sealed class SourceRoutes(StateStore store, SourceOperations sources, SourcePollLoop polls) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList(
            SourceApi.List,
            "Returns the git repositories that stacks follow. A watch does not report a poll that changes nothing.",
            http => CreateList(http.Caller)
        );
        routes.MapItem(SourceApi.Get, "Returns the git repository that a stack follows.", (http, state) =>
            (ToItem(state, SourceOperations.Get(state, http.GetRouteText("name")), http.Caller), null)
        );
        routes.MapRead(
            AccessLevel.Write,
            StackScopedRoleAccess.None,
            SourceApi.GetProgress,
            "Returns how far a commit has come, from its build to the end of its deployment.",
            (http, _) => Task.FromResult(ReadProgress(http, store.Current)),
            ("commit", "Its full hash (default: the last one that was read).")
        );
        routes.MapChange(
            SourceApi.Put,
            "Deploys a stack from a git repository, and from then on each new commit, with the rights of a deployer of that stack.",
            request =>
                sources.FollowAsync(
                    request.Http.GetRouteText("name"),
                    request.ReadBody(),
                    request.StackCondition,
                    request.Context,
                    request.Aborted
                ),
            ApiRouteTable.CreationHeaders,
            ApiRouteTable.FilesQuery
        );
        routes.MapChange(
            SourceApi.Update,
            "Changes some settings of the source, and keeps the others. A change of what it reads is deployed at once, unless it is paused.",
            request =>
                sources.UpdateAsync(
                    request.Http.GetRouteText("name"),
                    request.ReadBody(),
                    request.StackCondition,
                    request.Context,
                    request.Aborted
                ),
            ApiRouteTable.CreationHeaders,
            ApiRouteTable.FilesQuery
        );
        routes.MapChange(
            SourceApi.Sync,
            "Deploys the newest commit now, even if it was refused or rolled back before.",
            request =>
                sources.SyncAsync(
                    request.Http.GetRouteText("name"),
                    request.Http.GetQueryFlag("rebuild"),
                    request.StackCondition,
                    request.Context,
                    request.Aborted
                ),
            ApiRouteTable.CreationHeaders,
            ApiRouteTable.FilesQuery,
            ("rebuild", "With true, the images that the cluster builds are built again, without the cache.")
        );
        Map(
            SourceApi.Poll,
            "Starts the next poll now. Webhooks that are signed with an access key can use this path too.",
            sources.WakeAsync,
            source => ChangeReview.Harmless($"The cluster looks for a new commit in {source.Settings.Url} now."),
            WebhookAuthenticator.KeyQuery
        );
        Map(
            SourceApi.Pause,
            "Stops deploying new commits.",
            (stack, call, ct) => sources.SetPausedAsync(stack, isPaused: true, call, ct),
            source => ChangeReview.Harmless($"New commits are not deployed to {source.Stack}. It keeps running.")
        );
        Map(
            SourceApi.Resume,
            "Deploys new commits again.",
            (stack, call, ct) => sources.SetPausedAsync(stack, isPaused: false, call, ct),
            source => ChangeReview.Harmless($"New commits are deployed to {source.Stack} again.")
        );
        Map(
            SourceApi.Remove,
            "Stops following the repository, and deletes its credentials. The stack keeps running.",
            sources.RemoveAsync,
            source =>
                ChangeReview.Disruptive(
                    $"{source.Stack} no longer follows {source.Settings.Url}, and the settings and credentials for that are deleted.",
                    "Its services stay as they are."
                )
        );

        void Map(
            ApiRoute<SourceItem> route,
            string summary,
            Func<string, RequestContext, CancellationToken, ValueTask<GitSource>> change,
            Func<GitSource, ChangeReview> review,
            params (string, string)[] query
        ) => routes.MapMutation(route, new RouteMetadata(AccessLevel.Write, summary) { Query = query }, async request =>
            {
                request.RejectPrecondition("A source");
                var source = await change(request.Http.GetRouteText("name"), request.Context, request.Aborted);
                request.Announce(review(source));
                return ToItem(store.Current, source, request.Caller);
            });
    }

    private ChangeProgress ReadProgress(HttpContext http, Snapshot state)
    {
        var stack = http.GetRouteText("name");
        var source = state.FindByName<GitSource>(stack) is { } found ? ToItem(state, found, http.Caller) : null;
        var commit = http.GetQueryText("commit") ?? source?.Commit?.Id ?? "";
        return CommitProgressMapper.ToProgress(state, source, commit, http.Caller);
    }

    private WatchableList<SourceItem> CreateList(Caller reader) =>
        new(
            state => state.GetAll<GitSource>().Select(source => ToItem(state, source, reader)),
            item => item.Stack,
            (state, stack) => state.FindByName<GitSource>(stack) is { } source ? ToItem(state, source, reader) : null,
            (state, change) =>
                change switch
                {
                    // Previews pause with their parent.
                    ObjectChange.Of<GitSource> { Latest.Stack: var name } =>
                    [
                        name,
                        .. state.GetPreviews(name).Select(preview => preview.Name),
                    ],
                    ObjectChange.Of<Stack> stack => [stack.Latest.Name],
                    ObjectChange.Of<Service> service => [service.Latest.Stack],
                    ObjectChange.Of<Deployment> deployment => [deployment.Latest.Stack],
                    // A failed release can recover.
                    ObjectChange.Of<ServiceTask> { Latest.Stack: var stack }
                        when state.FindByName<GitSource>(stack) is not null
                            && SourceStateReader.FindLastRelease(state, stack) is { State: DeploymentState.Failed } =>
                    [
                        stack,
                    ],
                    _ => [],
                }
        )
        {
            PartFor = (_, item, caller) => caller.CanSee(item.Stack) ? item : null,
        };

    private SourceItem ToItem(Snapshot state, GitSource source, Caller reader)
    {
        var (name, problem) = SourceStateReader.Read(state, source);
        return new SourceItem(
            source.Stack,
            name,
            source.Settings,
            source.Commit,
            polls.FindFetchTime(source.Stack),
            // The further lines quote the files, which viewers cannot read.
            reader.GetAccessLevel(source.Stack) >= AccessLevel.Write
                ? problem
                : problem?.Split('\n')[0],
            source.Warnings ?? [],
            source.Owner
        )
        {
            PostsStatuses = source.Reporting is not null,
            StatusProblem = source.Reporting?.Problem,
            IsBuilding =
                source.Build is { Stage: CommitBuildStage.Building }
                || (source.FindOpenAttempt() is not null && name is not ("paused" or "unreachable")),
            BuildJob = source.FindBuildJob(),
            IsAccepted =
                source
                    is {
                        Commit: not null,
                        Refusal: null,
                        Wait: null,
                        VariableAttempt: null,
                        Build: null or { Stage: CommitBuildStage.Ended }
                    },
            DeploymentId = state
                .GetDeployments(source.Stack)
                .LastOrDefault(d => d.Commit is { } id && id == source.Commit?.Id)
                ?.Id,
            Preview = state.FindStack(source.Stack)?.Preview,
            PreviewProblem = source.PreviewProblem,
        };
    }
}
