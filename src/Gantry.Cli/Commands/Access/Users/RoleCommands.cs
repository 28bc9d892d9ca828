using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Users;

namespace Gantry.Cli.Commands.Access.Users;

/// <summary>
/// <c>gantry role …</c>: what roles permit. Users get them with <c>gantry user</c> and <c>gantry group</c>.
/// </summary>
internal static class RoleCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("role", "Show the roles, what they permit, and which users have them").With(
            CreateLs(shared),
            CreateInspect(shared)
        );

    private static Command CreateLs(SharedArguments shared) =>
        SharedArguments
            .CreateListCommand("List roles and the users who have them")
            .WithListOptions(shared)
            .WithAction(shared, (context, ct) => context.ListAsync(UserApi.ListRoles, DefineRoleTable, ct));

    private static Command CreateInspect(SharedArguments shared)
    {
        var name = new Argument<string>("ROLE")
        {
            Description = "Role: viewer, deployer, operator or admin",
            CompletionSources = { "viewer", "deployer", "operator", "admin" },
        };
        return new Command("inspect", "Show all permissions of a role")
            .With(name, shared.Common.Output, shared.Common.Format)
            .WithAction(shared, async (context, ct) =>
            {
                var format = context.GetDocumentFormat();
                var role = await context.Api.CallAsync(UserApi.GetRole.Bind(context.Get(name)), ct);
                context.PrintDocument(
                    format,
                    role,
                    RoleGrant.FormatRole(role.Name),
                    static () => ApiJsonContext.Default.UserRoleItem,
                    r => Print(context, r)
                );
                return ExitCode.Ok;
            });
    }

    private static void Print(CommandContext context, UserRoleItem role)
    {
        context.Printer.WriteLine($"role {RoleGrant.FormatRole(role.Name)}");
        context.Printer.WriteLine($"assigned to {(role.Holders.Count == 0 ? "nobody" : FormatHolders(role))}");
        context.Printer.WriteLine();
        var table = new TextTable(["ROUTE", "SINCE", "ACTION"]);
        foreach (var action in role.Actions)
            table.Add([action.Route, RoleGrant.FormatRole(action.Since), action.Summary]);
        context.Printer.WriteTable(table);
    }

    private static string FormatHolders(UserRoleItem role) =>
        string.Join(
            ", ",
            role.Holders.Select(h =>
                $"{h.User}{(h.Stack is { } stack ? $" in {stack}" : "")}{(h.Group is { } group ? $" through {group}" : "")}"
            )
        );

    private static TableDefinition<UserRoleItem> DefineRoleTable() =>
        new(
            ApiJsonContext.Default.UserRoleItem,
            role => RoleGrant.FormatRole(role.Name),
            role => RoleGrant.FormatRole(role.Name),
            [
                new("NAME", (role, _) => RoleGrant.FormatRole(role.Name)),
                new("PERMITS", (role, _) => role.Summary),
                new("USERS", (role, cell) => cell.Truncate(FormatHolders(role), 60)),
            ],
            new Dictionary<string, FilterKeyDefinition<UserRoleItem>>
            {
                ["name"] = new(role => [RoleGrant.FormatRole(role.Name)]),
                ["user"] = new(role => role.Holders.Select(h => h.User)),
            }
        );
}
