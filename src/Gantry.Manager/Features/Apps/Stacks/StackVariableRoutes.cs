using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Data.ProjectFiles;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>The API routes for what the cluster keeps in place of a stack's local files.</summary>
internal sealed class StackVariableRoutes(
    DeployReader reader,
    ChangeVariablesOperation changeVariables,
    EditStackOperation editStack,
    ProjectFileStore files
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapRead(
            AccessLevel.Write,
            StackScopedRoleAccess.None,
            StackApi.GetInputs,
            "Returns the stored variables of a stack, and what a client needs to decide which images to build. The stack need not exist.",
            GetInputsAsync,
            ("previews", "With true, returns only the variables that the previews of the stack share."),
            ("trees", "With true, also returns the outlines of the large folders that the stack mounts.")
        );
        routes.MapChange(
            StackApi.ChangeVariables,
            "Sets or removes stored variables, and deploys the stack's stored files with them. The stack need not exist.",
            request =>
                changeVariables.RunAsync(
                    request.Http.GetRouteText("name"),
                    request.ReadBody(),
                    request.StackCondition,
                    request.Context,
                    request.Aborted
                ),
            ApiRouteTable.CreationHeaders
        );
        routes.MapChange(
            StackApi.Edit,
            "Adds a domain or a secret to a service, or sets its backup schedule, in the stack's stored compose files, and deploys them. The response has the changed lines. For a stack from git, only a dry run is accepted.",
            request =>
                editStack.RunAsync(
                    request.Http.GetRouteText("name"),
                    request.ReadBody(),
                    request.StackCondition,
                    request.Context,
                    request.Aborted
                ),
            ApiRouteTable.CreationHeaders,
            ApiRouteTable.FilesQuery
        );
    }

    private async Task<DeployInputs> GetInputsAsync(HttpContext http, CancellationToken ct)
    {
        var stack = http.GetRouteText("name");
        if (http.GetQueryFlag("previews"))
            return reader.GetPreviewInputs(stack);
        return reader.GetInputs(stack) with
        {
            Trees = http.GetQueryFlag("trees") ? await files.OutlineAsync(stack, ct) : null,
        };
    }
}
