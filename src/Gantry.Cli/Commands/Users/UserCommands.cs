using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Users;

namespace Gantry.Cli.Commands.Users;

/// <summary><c>gantry user …</c> and <c>gantry group …</c></summary>
internal static class UserCommands
{
    public static Command CreateUser(SharedArguments parts) =>
        new Command("user", "Manage users and their permissions").With(CreateCreate(parts), CreateUpdate(parts), CreateLs(parts), CreateInspect(parts), CreatePassword(parts), CreateRm(parts));

    public static Command CreateGroup(SharedArguments parts) =>
        new Command("group", "Manage user groups, and the roles that they give their members").With(CreateGroupSet(parts, isNew: true), CreateGroupSet(parts, isNew: false), CreateGroupLs(parts), CreateGroupRm(parts));

    /// <exception cref="CliException">Not a role; the message lists them.</exception>
    public static IReadOnlyList<RoleGrant> ParseRoles(IReadOnlyList<string> texts) =>
    [
        .. texts.SelectMany(t => t.Split(',')).Select(text => RoleGrant.TryParse(text, out var grant)
            ? grant
            : throw CliException.CreateUsageError($"--role {text}: must be viewer, deployer, operator or admin, or ROLE:STACK for a single stack.")),
    ];

    public static Option<string[]> CreateRoleOption(string description) =>
        new("--role") { Description = description, HelpName = "ROLE[:STACK]", CompletionSources = { "viewer", "deployer", "operator", "admin" } };

    private static Option<string[]> CreateAllowOption(string name, string whom) => new(name)
    {
        Description = $"Allow {whom} to deploy one setting that needs the role operator, for example cap_add=NET_ADMIN or volumes=/srv/shop:ro; can be repeated",
        HelpName = "FIELD=VALUE",
    };

    private static Command CreateCreate(SharedArguments parts)
    {
        var name = new Argument<string>("USER") { Description = "Name of the new user" };
        var roles = CreateRoleOption("Role of the user: viewer, deployer, operator or admin, or ROLE:STACK for a single stack; can be repeated");
        var groups = new Option<string[]>("--group") { Description = "Add the user to this group; can be repeated", HelpName = "GROUP" };
        var passwordStdin = new Option<bool>("--password-stdin") { Description = "Read the password from standard input" };
        var noPassword = new Option<bool>("--no-password") { Description = "Create the user without a password, for programs that use API tokens" };
        var allow = CreateAllowOption("--allow", "the user");
        return new Command("create", "Create a user").With(name, roles, groups, allow, passwordStdin, noPassword, parts.Common.DryRun).WithAction(parts, async (session, ct) =>
        {
            var (grants, members) = (ParseRoles(session.GetAll(roles)), session.GetAll(groups));
            var password = session.Get(noPassword) ? null : await ReadPasswordAsync(session, session.Get(passwordStdin), ct);
            var item = await StoreAsync(session, session.Get(name), new PutUserRequest(grants, members, password, session.GetAll(allow)), isNew: true, ct);
            session.Printer.WriteLine(session.IsDryRun ? $"Would create {item.Name}." : item.Name);
            return ExitCode.Ok;
        });
    }

    private static Command CreateUpdate(SharedArguments parts)
    {
        var name = parts.CreateUserArgument();
        var roles = CreateRoleOption("New roles of the user, which replace all current roles");
        var groups = new Option<string[]>("--group") { Description = "New groups of the user, which replace all current groups; '' for none", HelpName = "GROUP" };
        var password = new Option<bool>("--password") { Description = "Ask for a new password. This ends all sessions of the user" };
        var passwordStdin = new Option<bool>("--password-stdin") { Description = "Read a new password from standard input" };
        var allowAdd = CreateAllowOption("--allow-add", "the user");
        var allowRemove = new Option<string[]>("--allow-rm") { Description = "Remove an allow rule. Stacks that were deployed with it keep running; can be repeated", HelpName = "FIELD=VALUE" };
        return new Command("update", "Change the roles, groups, allow rules or password of a user").With(name, roles, groups, allowAdd, allowRemove, password, passwordStdin, parts.Common.DryRun).WithAction(parts, async (session, ct) =>
        {
            var request = new PutUserRequest(
                session.IsGiven(roles) ? ParseRoles(session.GetAll(roles)) : null,
                session.IsGiven(groups) ? [.. session.GetAll(groups).Where(g => g.Length > 0)] : null,
                session.Get(password) || session.Get(passwordStdin) ? await ReadPasswordAsync(session, session.Get(passwordStdin), ct) : null,
                session.IsGiven(allowAdd) ? session.GetAll(allowAdd) : null,
                session.IsGiven(allowRemove) ? session.GetAll(allowRemove) : null);
            if (request == new PutUserRequest())
                throw CliException.CreateUsageError("Nothing to change.", "Use --role, --group, --allow-add, --allow-rm or --password.");
            var item = await StoreAsync(session, session.Get(name), request, isNew: false, ct);
            session.Printer.WriteLine(session.IsDryRun ? $"Would change {item.Name}." : item.Name);
            return ExitCode.Ok;
        });
    }

    private static Command CreatePassword(SharedArguments parts)
    {
        var passwordStdin = new Option<bool>("--password-stdin") { Description = "Read the current and the new password from standard input, one line each" };
        return new Command("password", "Change your own password. This ends your browser sessions").With(passwordStdin).WithAction(parts, async (session, ct) =>
        {
            var fromInput = session.Get(passwordStdin);
            var current = fromInput ? await session.Printer.ReadLineAsync(ct) ?? "" : await MissingArgumentPrompt.ReadSecretAsync(session, "Current password: ", "--password-stdin", ct);
            var request = new ChangePasswordRequest(current, await ReadPasswordAsync(session, fromInput, ct));
            await session.Api.SendAsync(ApiRequest.Post(ApiPathBuilder.Build("me", "password"), request, ApiJsonContext.Default.ChangePasswordRequest), ct);
            session.Printer.WriteLine("Password changed.");
            return ExitCode.Ok;
        });
    }

    private static Command CreateLs(SharedArguments parts) => SharedArguments.CreateListCommand("List users").WithListOptions(parts, canWatch: true)
        .WithAction(parts, (session, ct) => session.ListAsync(ApiPathBuilder.Build("users"), DefineUserList, ct));

    private static Command CreateInspect(SharedArguments parts)
    {
        var names = SharedArguments.ToVariadic(parts.CreateUserArgument());
        return new Command("inspect", "Show details of one or more users").With(names).WithInspectOptions(parts)
            .WithAction(parts, (session, ct) => session.InspectAsync("users", session.Get(names), DefineUserList, ApiJsonContext.Default.UserItem, ct));
    }

    private static Command CreateRm(SharedArguments parts) => CreateRm(parts, SharedArguments.ToVariadic(parts.CreateUserArgument()), "users", "Remove one or more users and all their sessions, tokens and keys");

    private static Command CreateGroupRm(SharedArguments parts) => CreateRm(parts, SharedArguments.ToVariadic(parts.CreateGroupArgument()), "groups", "Remove one or more user groups. They must have no users");

    private static Command CreateRm(SharedArguments parts, Argument<string[]> names, string kind, string description) =>
        new Command("rm", description).With(names, parts.Common.DryRun).WithAction(parts, (session, ct) => PerObjectCommandRunner.DeleteAsync(session, kind, session.Get(names), name => $"Would remove {name}.", ct));

    private static Command CreateGroupSet(SharedArguments parts, bool isNew)
    {
        var name = parts.CreateGroupArgument();
        var roles = CreateRoleOption("Role that the group gives its members: viewer, deployer, operator or admin, or ROLE:STACK for a single stack; can be repeated");
        var allow = CreateAllowOption("--allow", "the members");
        var command = isNew ? new Command("create", "Create a user group") : new Command("update", "Replace all roles and allow rules of a user group");
        return command.With(name, roles, allow, parts.Common.DryRun).WithAction(parts, async (session, ct) =>
        {
            var item = await session.Api.CallAsync(
                ApiRequest.Put(session.BuildChangePath("groups", session.Get(name)), new PutUserGroupRequest(ParseRoles(session.GetAll(roles)), session.GetAll(allow)), ApiJsonContext.Default.PutUserGroupRequest).Expect(isNew), ApiJsonContext.Default.UserGroupItem, ct);
            session.Printer.WriteLine(session.IsDryRun ? $"Would store {item.Name}." : item.Name);
            return ExitCode.Ok;
        });
    }

    private static Command CreateGroupLs(SharedArguments parts) => SharedArguments.CreateListCommand("List user groups").WithListOptions(parts, canWatch: true)
        .WithAction(parts, (session, ct) => session.ListAsync(ApiPathBuilder.Build("groups"), DefineGroupList, ct));

    private static Task<UserItem> StoreAsync(CommandContext session, string name, PutUserRequest request, bool isNew, CancellationToken ct) =>
        session.Api.CallAsync(ApiRequest.Put(session.BuildChangePath("users", name), request, ApiJsonContext.Default.PutUserRequest).Expect(isNew), ApiJsonContext.Default.UserItem, ct);

    private static async Task<string> ReadPasswordAsync(CommandContext session, bool fromInput, CancellationToken ct)
    {
        if (fromInput)
            return await session.Printer.ReadLineAsync(ct) ?? "";
        var password = await MissingArgumentPrompt.ReadSecretAsync(session, "New password: ", "--password-stdin", ct);
        return await MissingArgumentPrompt.ReadSecretAsync(session, "Repeat it: ", "--password-stdin", ct) == password
            ? password
            : throw CliException.CreateUsageError("The passwords do not match.");
    }

    private static ListCommandDefinition<UserItem> DefineUserList() => new(
        new TableDefinition<UserItem>(
            ApiJsonContext.Default.UserItem,
            user => user.Name,
            user => user.Name,
            [
                new("NAME", (user, _) => user.Name),
                new("ROLES", (user, cell) => cell.Truncate(string.Join(", ", user.Roles), 60)),
                new("GROUPS", (user, cell) => cell.Truncate(string.Join(", ", user.Groups), 40)),
                new("ALLOW RULES", (user, cell) => cell.Truncate(string.Join(", ", user.AllowRules), 60)),
                new("PASSWORD", (user, _) => user.HasPassword ? "yes" : "no"),
                new("CREATED", (user, cell) => AgeFormatter.FormatAgo(cell.Now, user.CreatedAt)),
            ],
            new Dictionary<string, FilterKeyDefinition<UserItem>>
            {
                ["name"] = new(user => [user.Name]),
                ["group"] = new(user => user.Groups),
            }),
        ApiJsonContext.Default.ListResponseUserItem,
        ApiJsonContext.Default.WatchEventUserItem);

    private static ListCommandDefinition<UserGroupItem> DefineGroupList() => new(
        new TableDefinition<UserGroupItem>(
            ApiJsonContext.Default.UserGroupItem,
            group => group.Name,
            group => group.Name,
            [
                new("NAME", (group, _) => group.Name),
                new("ROLES", (group, cell) => cell.Truncate(string.Join(", ", group.Roles), 60)),
                new("ALLOW RULES", (group, cell) => cell.Truncate(string.Join(", ", group.AllowRules), 60)),
                new("USERS", (group, cell) => cell.Truncate(string.Join(", ", group.Users), 60)),
            ],
            new Dictionary<string, FilterKeyDefinition<UserGroupItem>> { ["name"] = new(group => [group.Name]) }),
        ApiJsonContext.Default.ListResponseUserGroupItem,
        ApiJsonContext.Default.WatchEventUserGroupItem);
}
