using System.Globalization;
using Gantry.Client.Routes;
using Gantry.Compose;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Features.Apps.Services;
using Gantry.Manager.Features.Apps.Tasks;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Planning;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>The API routes for stacks.</summary>
internal sealed class StackRoutes(
    StateStore store,
    TaskLogResponseWriter logs,
    DeployReader reader,
    DeployStackOperation deployStack,
    RedeployStackOperation redeployStack,
    RemoveStackOperation removeStack,
    ControlOperationExecutor executor,
    RollBackStackOperation rollBackStack
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList(StackApi.List, "Returns all stacks.", _ => StackLists.Create());
        routes.MapItem(
            StackApi.Get,
            "Returns a stack. The ETag changes when the stack is deployed, stopped, started or removed.",
            (http, state) => ToItemWithETag(state, state.ResolveStack(http.GetRouteText("name")))
        );
        routes.MapList(
            StackApi.ListServices,
            "Returns the services of a stack.",
            http => ServiceLists.Create(store.Current.ResolveStack(http.GetRouteText("name")).Name),
            [404]
        );
        routes.MapStream(
            StackApi.ReadLogs,
            TaskRoutes.CreateLogsMetadata("The merged logs of all tasks of a stack.") with
            {
                Problems = [404, 410, 503],
            },
            logs.WriteStackLogsAsync
        );
        routes.MapChange(
            StackApi.Deploy,
            "Deploys a stack from compose files. Deploying the same files again changes nothing.",
            request =>
                deployStack.RunAsync(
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
            StackApi.Remove,
            "Removes a stack and all its services, containers and networks.",
            request =>
                removeStack.RunAsync(
                    request.Http.GetRouteText("name"),
                    request.Http.GetQueryFlag("volumes"),
                    request.StackCondition,
                    request.Context,
                    request.Aborted
                ),
            ApiRouteTable.CreationHeaders,
            ("volumes", "If true, also removes the volumes of the stack and their data.")
        );
        routes.MapChange(
            StackApi.Stop,
            "Stops the tasks of a stack without removing the stack.",
            request =>
                ChangeAsync(request, (context, name) =>
                    StopStackOperation.Stop(context, name, GetServiceNames(request), request.StackCondition)
                ),
            ApiRouteTable.CreationHeaders,
            ("services", "Only stops these services, separated by commas.")
        );
        routes.MapChange(
            StackApi.TakeDown,
            "Stops a stack, frees its ports and routes, and pauses its git source. Its volumes, secrets, variables and revisions stay.",
            request =>
                ChangeAsync(request, (context, name) =>
                    StopStackOperation.TakeDown(context, name, request.StackCondition)
                ),
            ApiRouteTable.CreationHeaders
        );
        routes.MapChange(
            StackApi.Start,
            "Starts a stack that is stopped or down.",
            request =>
                ChangeAsync(request, (context, name) =>
                    StopStackOperation.Start(context, name, GetServiceNames(request), request.StackCondition)
                ),
            ApiRouteTable.CreationHeaders,
            ("services", "Only starts these services, separated by commas, and those that they depend on.")
        );
        routes.MapChange(
            StackApi.Redeploy,
            "Deploys a stack again, with the newest image that the registry has for each tag. Webhooks that are signed with an access key can use this path too.",
            request =>
                redeployStack.RunAsync(
                    request.Http.GetRouteText("name"),
                    request.StackCondition,
                    request.Context,
                    request.Aborted
                ),
            ApiRouteTable.CreationHeaders,
            WebhookAuthenticator.KeyQuery
        );
        routes.MapChange(
            StackApi.RollBack,
            "Rolls a stack back to an earlier revision, which becomes a new revision. Canary steps and one-time jobs are skipped.",
            request =>
                rollBackStack.RunAsync(
                    request.Http.GetRouteText("name"),
                    GetRequestedRevision(request.Http, "revision"),
                    request.Http.GetQueryFlag("runJobs"),
                    request.StackCondition,
                    request.Context,
                    request.Aborted
                ),
            ApiRouteTable.CreationHeaders,
            (
                "revision",
                "Number of the revision to roll back to (default: the last successfully deployed revision before the current one)."
            ),
            ("runJobs", "If true, also runs the pre_deploy commands and other one-time jobs of that revision.")
        );
        routes.MapList(
            StackApi.ListRevisions,
            "Returns the stored revisions of a stack, newest first.",
            http => StackLists.CreateRevisionList(store.Current.ResolveStack(http.GetRouteText("name")).Name),
            [404]
        );

        // The files often contain passwords, which viewers do not need.
        routes.MapRead(
            AccessLevel.Write,
            StackScopedRoleAccess.None,
            StackApi.GetFiles,
            "Returns the compose files of a stack as they were deployed, and the files that they refer to.",
            (http, _) =>
            {
                var (state, stack) = (store.Current, store.Current.ResolveStack(http.GetRouteText("name")));
                var revision = state.FindStackRevision(
                    stack.Name,
                    GetRequestedRevision(http, "revision") ?? stack.Revision
                )
                    ?? throw ApiProblemFactory.CreateNotFound(
                        $"The compose files of stack '{stack.Name}' are not stored on the server."
                    );
                return Task.FromResult(reader.GetFiles(revision));
            },
            ("revision", "Number of the revision (default: the newest, also if its release has failed).")
        );
        routes.MapRead(
            AccessLevel.Write,
            StackScopedRoleAccess.None,
            StackApi.GetConfig,
            "Returns a stack as one compose file, as it is now: with the changes made by scaling, updates and rollbacks.",
            ReadConfigAsync,
            ("format", "yaml (default) or json.")
        );
        routes.MapRead(
            StackApi.Diff,
            "Returns the differences between two revisions of a stack.",
            (http, _) => Task.FromResult(CompareRevisions(http, store.Current)),
            ("from", "Number of the older revision (default: the one before 'to')."),
            ("to", "Number of the newer revision (default: the current one).")
        );
    }

    private static string[] GetServiceNames(MutatingApiRequest request) =>
        request.Http.GetQueryText("services")?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [];

    private ValueTask<StackChangeReport> ChangeAsync(
        MutatingApiRequest request,
        Func<ChangeContext, string, StackChangeOutcome> apply
    ) =>
        executor.RunAsync(
            context => apply(context, request.Http.GetRouteText("name")),
            request.Context,
            request.Aborted
        );

    private Task<StackConfig> ReadConfigAsync(HttpContext http, CancellationToken ct)
    {
        var name = http.GetRouteText("name");
        var format = http.GetQueryText("format") switch
        {
            null or "yaml" => ComposeOutputFormat.Yaml,
            "json" => ComposeOutputFormat.Json,
            var other => throw ApiProblemFactory.CreateInvalidRequest($"'{other}' is not a format: use yaml or json."),
        };
        return StackConfigReader.ReadAsync(store, name, format, ct);
    }

    private static StackRevisionDifference CompareRevisions(HttpContext http, Snapshot state)
    {
        var stack = state.ResolveStack(http.GetRouteText("name"));
        var to = GetRevision(GetRequestedRevision(http, "to") ?? stack.Revision);
        var from = GetRequestedRevision(http, "from") is { } requested
            ? GetRevision(requested)
            : state.GetRevisions(stack.Name).LastOrDefault(r => r.Number < to.Number);
        return from is null
            ? new StackRevisionDifference(
                stack.Name,
                0,
                to.Number,
                [.. to.Services.Select(s => $"service {s.Name}: added")]
            )
            : StackRevisionDiffBuilder.Diff(from, to);

        StackRevision GetRevision(int number) =>
            state.FindStackRevision(stack.Name, number)
            ?? throw ApiProblemFactory
                .CreateNotFound($"Stack '{stack.Name}' has no revision {number}, or it is no longer stored. ")
                .WithNextStep(NextSteps.ListRevisions(stack.Name));
    }

    private static int? GetRequestedRevision(HttpContext http, string key) =>
        http.GetQueryText(key) switch
        {
            null => null,
            var text when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) => number,
            var text => throw ApiProblemFactory.CreateInvalidRequest(
                $"'{text}' is not a revision: use a number, as shown by 'gantry stack history'."
            ),
        };

    private static (StackItem, string?) ToItemWithETag(Snapshot state, Stack stack) =>
        (StackItemMapper.ToItem(state, stack), $"\"{StackETag.Compute(stack)}\"");
}
