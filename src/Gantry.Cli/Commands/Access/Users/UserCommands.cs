using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Users;

namespace Gantry.Cli.Commands.Access.Users;

/// <summary><c>gantry user …</c> and <c>gantry group …</c></summary>
internal static class UserCommands
{
    public static Command CreateUser(SharedArguments shared) =>
        new Command("user", "Manage users and their permissions").With(
            CreateCreate(shared),
            CreateUpdate(shared),
            CreateLs(shared),
            CreateInspect(shared),
            CreatePassword(shared),
            TotpCommands.Create(shared),
            CreateTrust(shared),
            CreateUntrust(shared),
            CreateRm(shared)
        );

    public static Command CreateGroup(SharedArguments shared) =>
        new Command("group", "Manage user groups, and the roles that they give their members").With(
            CreateGroupSet(shared, isNew: true),
            CreateGroupSet(shared, isNew: false),
            CreateGroupLs(shared),
            CreateGroupRm(shared)
        );

    /// <exception cref="CliException">The text is not a role; the message lists them.</exception>
    public static IReadOnlyList<RoleGrant> ParseRoles(IReadOnlyList<string> texts) =>
        [
            .. texts
                .SelectMany(t => t.Split(','))
                .Select(text =>
                    RoleGrant.TryParse(text, out var grant)
                        ? grant
                        : throw CliException.CreateUsageError(
                            $"--role {text}: must be viewer, deployer, operator or admin, or ROLE:STACK for a single stack."
                        )
                ),
        ];

    public static Option<string[]> CreateRoleOption(string description) =>
        new("--role")
        {
            Description = description,
            HelpName = "ROLE[:STACK]",
            CompletionSources = { "viewer", "deployer", "operator", "admin" },
        };

    private static Option<string[]> CreateAllowOption(string name, string whom) =>
        new(name)
        {
            Description =
                $"Allow {whom} to deploy one setting that needs the role operator, for example cap_add=NET_ADMIN or volumes=/srv/shop:ro; can be repeated",
            HelpName = "FIELD=VALUE",
        };

    private static Command CreateCreate(SharedArguments shared)
    {
        var command = new Command("create", "Create a user");
        var name = command.AddArgument("USER", "Name of the new user");
        var roles = command.Declare(
            CreateRoleOption(
                "Role of the user: viewer, deployer, operator or admin, or ROLE:STACK for a single stack; can be repeated"
            )
        );
        var groups = command.AddTexts("--group", "GROUP", "Add the user to this group; can be repeated");
        var allow = command.Declare(CreateAllowOption("--allow", "the user"));
        var labels = command.Declare(LabelOption.Create());
        var passwordStdin = command.AddFlag("--password-stdin", "Read the password from standard input");
        var noPassword = command.AddFlag(
            "--no-password",
            "Create the user without a password, for programs that use API tokens"
        );
        var sso = command.AddFlag(
            "--sso",
            "Invite the user to log in with single sign-on. USER must be their email address"
        );
        return command
            .With(shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var (grants, members) = (ParseRoles(context.GetAll(roles)), context.GetAll(groups));
                var password =
                    context.Get(noPassword) || (context.Get(sso) && !context.Get(passwordStdin))
                        ? null
                        : await ReadPasswordAsync(context, context.Get(passwordStdin), ct);
                var item = await StoreAsync(
                    context,
                    context.Get(name),
                    new PutUserRequest(grants, members, password, context.GetAll(allow))
                    {
                        Invite = context.Get(sso),
                        Labels = LabelOption.Parse(context.GetAll(labels)),
                    },
                    isNew: true,
                    ct
                );
                context.Printer.WriteLine(context.IsDryRun ? $"Would create {item.Name}." : item.Name);
                return ExitCode.Ok;
            });
    }

    private static Command CreateUpdate(SharedArguments shared)
    {
        var command = new Command("update", "Change the roles, groups, allow rules, labels or password of a user");
        var name = command.Declare(CreateUserArgument(shared));
        var roles = command.Declare(CreateRoleOption("New roles of the user, which replace all current roles"));
        var groups = command.AddTexts(
            "--group",
            "GROUP",
            "New groups of the user, which replace all current groups; '' for none"
        );
        var allowAdd = command.Declare(CreateAllowOption("--allow-add", "the user"));
        var allowRemove = command.AddTexts(
            "--allow-rm",
            "FIELD=VALUE",
            "Remove an allow rule. Stacks that were deployed with it keep running; can be repeated"
        );
        var labels = command.Declare(LabelOption.CreateReplacing("user"));
        var password = command.AddFlag(
            "--password",
            "Ask for a new password. This ends the logins of the user. Tokens that they have created stay valid"
        );
        var passwordStdin = command.AddFlag("--password-stdin", "Read a new password from standard input");
        var removeTotp = command.AddFlag(
            "--totp-rm",
            "Turn off the one-time passwords of a user who has lost their authenticator"
        );
        return command
            .With(shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var request = new PutUserRequest(
                    context.IsGiven(roles) ? ParseRoles(context.GetAll(roles)) : null,
                    context.IsGiven(groups) ? [.. context.GetAll(groups).Where(g => g.Length > 0)] : null,
                    context.Get(password) || context.Get(passwordStdin)
                        ? await ReadPasswordAsync(context, context.Get(passwordStdin), ct)
                        : null,
                    context.IsGiven(allowAdd) ? context.GetAll(allowAdd) : null,
                    context.IsGiven(allowRemove) ? context.GetAll(allowRemove) : null
                )
                {
                    Labels = LabelOption.Parse(context.GetAll(labels)),
                    RemoveTotp = context.Get(removeTotp),
                };
                if (request == new PutUserRequest())
                    throw CliException.CreateUsageError(
                        "Nothing to change.",
                        "Use --role, --group, --allow-add, --allow-rm, --label or --password."
                    );
                return await UpdateAsync(context, context.Get(name), request, ct);
            });
    }

    private static Command CreatePassword(SharedArguments shared)
    {
        var command = new Command("password", "Change your own password. This ends your browser sessions");
        var passwordStdin = command.AddFlag(
            "--password-stdin",
            "Read the current and the new password from standard input, one line each"
        );
        return command.WithAction(shared, async (context, ct) =>
        {
            var fromInput = context.Get(passwordStdin);
            var current = await MissingArgumentPrompt.ReadOrAskSecretAsync(
                context,
                fromInput,
                "Current password: ",
                "--password-stdin",
                ct
            );
            var request = new ChangePasswordRequest(current, await ReadPasswordAsync(context, fromInput, ct));
            await context.Api.SendAsync(LoginApi.ChangePassword.Bind(request), ct);
            context.Printer.WriteLine("Password changed.");
            return ExitCode.Ok;
        });
    }

    private static Command CreateTrust(SharedArguments shared)
    {
        var command = new Command("trust", "Let JWTs of a CI system or another issuer act as a user");
        var name = command.Declare(CreateUserArgument(shared));
        var issuer = command.Declare(
            new Option<string>("--issuer")
            {
                Description = "Issuer of the tokens",
                HelpName = "URL",
                Required = true,
            }
        );
        var audience = command.Declare(
            new Option<string>("--audience")
            {
                Description = "Audience that the tokens must name",
                HelpName = "NAME",
                Required = true,
            }
        );
        var claims = command.Declare(
            new Option<string[]>("--claim")
            {
                Description = "Claim that the tokens must have; a value that ends with * is a prefix; can be repeated",
                HelpName = "NAME=VALUE",
                Required = true,
            }
        );
        return command
            .With(shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var rule = new TrustRule(
                    context.Get(issuer) ?? "",
                    context.Get(audience) ?? "",
                    LabelOption.Parse(context.GetAll(claims)) ?? []
                );
                return await UpdateAsync(context, context.Get(name), new PutUserRequest { TrustAdd = [rule] }, ct);
            });
    }

    private static Command CreateUntrust(SharedArguments shared)
    {
        var name = CreateUserArgument(shared);
        return new Command("untrust", "Remove all trust rules of a user")
            .With(name, shared.Common.DryRun)
            .WithAction(shared, (context, ct) =>
                UpdateAsync(context, context.Get(name), new PutUserRequest { TrustRules = [] }, ct)
            );
    }

    private static async Task<int> UpdateAsync(
        CommandContext context,
        string name,
        PutUserRequest request,
        CancellationToken ct
    )
    {
        var item = await StoreAsync(context, name, request, isNew: false, ct);
        context.Printer.WriteLine(context.IsDryRun ? $"Would change {item.Name}." : item.Name);
        return ExitCode.Ok;
    }

    private static Command CreateLs(SharedArguments shared) =>
        SharedArguments
            .CreateListCommand("List users")
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) => context.ListAsync(UserApi.List, DefineUserTable, ct));

    private static Command CreateInspect(SharedArguments shared)
    {
        var names = SharedArguments.ToVariadic(CreateUserArgument(shared));
        return new Command("inspect", "Show details of one or more users")
            .With(names)
            .WithInspectOptions(shared)
            .WithAction(shared, (context, ct) =>
                context.InspectAsync(UserApi.Get, UserApi.List, context.Get(names), DefineUserTable, ct)
            );
    }

    private static Command CreateRm(SharedArguments shared) =>
        CreateRm(
            shared,
            SharedArguments.ToVariadic(CreateUserArgument(shared)),
            UserApi.Remove,
            "Remove one or more users and all their sessions, tokens and keys"
        );

    private static Command CreateGroupRm(SharedArguments shared) =>
        CreateRm(
            shared,
            SharedArguments.ToVariadic(CreateGroupArgument(shared)),
            UserApi.RemoveGroup,
            "Remove one or more user groups. They must have no users"
        );

    private static Command CreateRm<T>(
        SharedArguments shared,
        Argument<string[]> names,
        ApiRoute<T> route,
        string description
    ) =>
        new Command("rm", description)
            .With(names, shared.Common.DryRun)
            .WithAction(shared, (context, ct) =>
                PerObjectCommandRunner.ChangeEachAsync(
                    context,
                    route,
                    context.Get(names),
                    name => $"Would remove {name}.",
                    ct
                )
            );

    private static Command CreateGroupSet(SharedArguments shared, bool isNew)
    {
        var name = CreateGroupArgument(shared);
        var roles = CreateRoleOption(
            "Role that the group gives its members: viewer, deployer, operator or admin, or ROLE:STACK for a single stack; can be repeated"
        );
        var allow = CreateAllowOption("--allow", "the members");
        var ssoGroups = new Option<string[]>("--sso-group")
        {
            Description =
                "Group or role of the identity provider whose members belong to this group (default: its name; '' to reset); can be repeated",
            HelpName = "VALUE",
        };
        var labels = isNew ? LabelOption.Create() : LabelOption.CreateReplacing("group");
        var command = isNew
            ? new Command("create", "Create a user group")
            : new Command("update", "Replace all roles and allow rules of a user group");
        return command
            .With(name, roles, allow, ssoGroups, labels, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var item = await ChangeEffects.SendAsync(
                    context,
                    UserApi
                        .PutGroup.Bind(
                            context.Get(name),
                            new PutUserGroupRequest(ParseRoles(context.GetAll(roles)), context.GetAll(allow))
                            {
                                SsoGroups = context.IsGiven(ssoGroups) ? context.GetAll(ssoGroups) : null,
                                Labels = LabelOption.Parse(context.GetAll(labels)),
                            }
                        )
                        .Expect(isNew),
                    ct
                );
                context.Printer.WriteLine(context.IsDryRun ? $"Would store {item.Name}." : item.Name);
                return ExitCode.Ok;
            });
    }

    private static Command CreateGroupLs(SharedArguments shared) =>
        SharedArguments
            .CreateListCommand("List user groups")
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) => context.ListAsync(UserApi.ListGroups, DefineGroupTable, ct));

    private static Task<UserItem> StoreAsync(
        CommandContext context,
        string name,
        PutUserRequest request,
        bool isNew,
        CancellationToken ct
    ) => ChangeEffects.SendAsync(context, UserApi.Put.Bind(name, request).Expect(isNew), ct);

    private static async Task<string> ReadPasswordAsync(CommandContext context, bool fromInput, CancellationToken ct)
    {
        if (fromInput)
            return await context.Printer.ReadLineAsync(ct) ?? "";
        var password = await MissingArgumentPrompt.ReadSecretAsync(context, "New password: ", "--password-stdin", ct);
        return await MissingArgumentPrompt.ReadSecretAsync(context, "Repeat it: ", "--password-stdin", ct) == password
            ? password
            : throw CliException.CreateUsageError("The passwords do not match.");
    }

    private static TableDefinition<UserItem> DefineUserTable() =>
        new(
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
                ["label"] = new(user => LabelFormatter.GetFilterValues(user.Labels)),
            }
        );

    private static TableDefinition<UserGroupItem> DefineGroupTable() =>
        new(
            ApiJsonContext.Default.UserGroupItem,
            group => group.Name,
            group => group.Name,
            [
                new("NAME", (group, _) => group.Name),
                new("ROLES", (group, cell) => cell.Truncate(string.Join(", ", group.Roles), 60)),
                new("ALLOW RULES", (group, cell) => cell.Truncate(string.Join(", ", group.AllowRules), 60)),
                new("SSO GROUPS", (group, cell) => cell.Truncate(string.Join(", ", group.SsoGroups), 60)),
                new("USERS", (group, cell) => cell.Truncate(string.Join(", ", group.Users), 60)),
            ],
            new Dictionary<string, FilterKeyDefinition<UserGroupItem>>
            {
                ["name"] = new(group => [group.Name]),
                ["label"] = new(group => LabelFormatter.GetFilterValues(group.Labels)),
            }
        );

    private static Argument<string> CreateUserArgument(SharedArguments shared) =>
        shared.CreateNameArgument("USER", "Name of the user", new CompletionSource(UserApi.List));

    private static Argument<string> CreateGroupArgument(SharedArguments shared) =>
        shared.CreateNameArgument("GROUP", "Name of the user group", new CompletionSource(UserApi.ListGroups));
}
