using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Users;

namespace Gantry.Cli.Commands.Users;

/// <summary><c>gantry role …</c>: what roles permit. Users get them with <c>gantry user</c> and <c>gantry group</c>.</summary>
internal static class RoleCommands
{
    public static Command Create(SharedArguments parts) => new Command("role", "Show the roles, what they permit, and which users have them").With(CreateLs(parts), CreateInspect(parts));

    private static Command CreateLs(SharedArguments parts) => SharedArguments.List("List roles and the users who have them").Shows(parts)
        .Does(parts, (session, ct) => session.ListAsync(ApiPathBuilder.Of("roles"), Roles, ct));

    private static Command CreateInspect(SharedArguments parts)
    {
        var name = new Argument<string>("ROLE") { Description = "Role: viewer, deployer, operator or admin", CompletionSources = { "viewer", "deployer", "operator", "admin" } };
        return new Command("inspect", "Show all permissions of a role").With(name, parts.Common.Output, parts.Common.Format).Does(parts, async (session, ct) =>
        {
            var form = session.DocumentForm();
            var role = await session.Api.GetAsync(ApiPathBuilder.Of("roles", session.Get(name)), ApiJsonContext.Default.UserRoleItem, ct);
            session.PrintDocument(form, role, RoleGrant.NameOf(role.Name), static () => ApiJsonContext.Default.UserRoleItem, r => Print(session, r));
            return ExitCode.Ok;
        });
    }

    private static void Print(CommandContext session, UserRoleItem role)
    {
        session.Printer.Line($"role {RoleGrant.NameOf(role.Name)}");
        session.Printer.Line($"assigned to {(role.Holders.Count == 0 ? "nobody" : HoldersText(role))}");
        session.Printer.Line();
        var table = new TextTable(["ROUTE", "SINCE", "ACTION"]);
        foreach (var action in role.Actions)
            table.Add([action.Route, RoleGrant.NameOf(action.Since), action.Summary]);
        foreach (var line in table.Lines())
            session.Printer.Line(line);
    }

    private static string HoldersText(UserRoleItem role) => string.Join(", ", role.Holders.Select(h =>
        $"{h.User}{(h.Stack is { } stack ? $" in {stack}" : "")}{(h.Group is { } group ? $" through {group}" : "")}"));

    private static ListCommandDefinition<UserRoleItem> Roles() => new(
        new TableDefinition<UserRoleItem>(
            ApiJsonContext.Default.UserRoleItem,
            role => RoleGrant.NameOf(role.Name),
            role => RoleGrant.NameOf(role.Name),
            [
                new("NAME", (role, _) => RoleGrant.NameOf(role.Name)),
                new("PERMITS", (role, _) => role.Summary),
                new("USERS", (role, cell) => cell.Cut(HoldersText(role), 60)),
            ],
            new Dictionary<string, FilterKeyDefinition<UserRoleItem>>
            {
                ["name"] = new(role => [RoleGrant.NameOf(role.Name)]),
                ["user"] = new(role => role.Holders.Select(h => h.User)),
            }),
        ApiJsonContext.Default.ListResponseUserRoleItem);
}
