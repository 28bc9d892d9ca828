using Gantry.Model.Api;
using Gantry.Model.Users;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands.Access.Users;

public sealed class RoleTests
{
    private static readonly UserRoleItem Deployer = new(
        Role.Deployer,
        "Change stacks",
        [new UserRoleHolder("dora", "shop", null), new UserRoleHolder("ana", null, "oncall")],
        [
            new PermittedApiRoute("GET /v1/stacks", "Stacks.", Role.Viewer),
            new PermittedApiRoute("PUT /v1/stacks/{name}", "Deploys a stack.", Role.Deployer),
        ]
    );

    [Fact]
    public async Task Roles_are_listed_with_their_users()
    {
        await using var server = new ScriptedServer();
        server.Json(
            "GET /v1/roles",
            new ListResponse<UserRoleItem>([Deployer], "1.7"),
            ApiJsonContext.Default.ListResponseUserRoleItem
        );

        Assert.Equal(
            """
            NAME       PERMITS         USERS
            deployer   Change stacks   dora in shop, ana through oncall

            """,
            (await new CliRun(server).RunAsync("role", "ls")).Out
        );
    }

    [Fact]
    public async Task A_role_is_shown_with_everything_that_it_permits()
    {
        await using var server = new ScriptedServer();
        server.Json("GET /v1/roles/deployer", Deployer, ApiJsonContext.Default.UserRoleItem);

        Assert.Equal(
            """
            role deployer
            assigned to dora in shop, ana through oncall

            ROUTE                   SINCE      ACTION
            GET /v1/stacks          viewer     Stacks.
            PUT /v1/stacks/{name}   deployer   Deploys a stack.

            """,
            (await new CliRun(server).RunAsync("role", "inspect", "deployer")).Out
        );
    }
}
