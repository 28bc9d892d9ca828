using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Users;

namespace Gantry.Cli.Commands.Access.Users;

/// <summary>
/// <c>gantry token …</c> and <c>gantry key …</c>: the credentials that programs and other machines log in with.
/// </summary>
internal static class CredentialCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("token", "Manage API tokens and sessions").With(
            CreateCreate(
                shared,
                CredentialKind.Token,
                "Create an API token and print it once. It includes the address of the cluster, so CI needs only GANTRY_TOKEN"
            ),
            CreateLs(shared),
            CreateRevoke(shared)
        );

    public static Command CreateKey(SharedArguments shared) =>
        new Command("key", "Manage access keys. They sign API requests, so the key itself is never sent").With(
            CreateCreate(
                shared,
                CredentialKind.AccessKey,
                "Create an access key and print it. The key is only shown once. Use it like an API token"
            ),
            CreateLs(shared),
            CreateRevoke(shared)
        );

    private static Command CreateCreate(SharedArguments shared, CredentialKind kind, string description)
    {
        var name = new Argument<string>("NAME") { Description = "Name that describes the purpose, for example ci" };
        var user = new Option<string?>("--user")
        {
            Description =
                "Create the credential for this user (default: you; without a login, a user of the same name)",
            HelpName = "USER",
        };
        var roles = UserCommands.CreateRoleOption(
            "Limit the permissions to these roles (default: all roles of the user)"
        );
        var ttl = new Option<string?>("--ttl")
        {
            Description = "Lifetime, 1m to 730d (default 90d)",
            HelpName = "DURATION",
        };
        var labels = LabelOption.Create();
        var pollOnly = new Option<bool>("--poll-only")
        {
            Description = "Limit the key to webhooks that start the poll of a git source",
        };
        var command = new Command("create", description);
        if (kind == CredentialKind.AccessKey)
            command.Add(pollOnly);
        return command
            .With(name, user, roles, ttl, labels, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var lifetime = context.Get(ttl) is { } text
                    ? (int)Math.Min(int.MaxValue, TimeOptionParser.Parse("--ttl", text).TotalSeconds)
                    : CreateCredentialRequest.DefaultLifetimeSeconds;
                var request = new CreateCredentialRequest(
                    kind,
                    context.Get(name),
                    context.Get(user),
                    UserCommands.ParseRoles(context.GetAll(roles)),
                    lifetime
                )
                {
                    Labels = LabelOption.Parse(context.GetAll(labels)),
                    IsPollOnly = kind == CredentialKind.AccessKey && context.Get(pollOnly),
                };
                var created = await ChangeEffects.SendAsync(context, UserApi.CreateCredential.Bind(request), ct);
                context.Printer.WriteLine(
                    context.IsDryRun
                        ? $"Would create {created.Credential.Name} for {created.Credential.User}, valid until {created.Credential.ExpiresAt:u}."
                        : created.Text
                );
                return ExitCode.Ok;
            });
    }

    private static Command CreateLs(SharedArguments shared) =>
        SharedArguments
            .CreateListCommand(
                "List your credentials: API tokens (sent with requests), access keys (sign requests) and browser sessions. Administrators see those of all users"
            )
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) => context.ListAsync(UserApi.ListCredentials, DefineTokenTable, ct));

    private static Command CreateRevoke(SharedArguments shared)
    {
        var tokens = new Argument<string[]>("TOKEN")
        {
            Description = "ID, unique ID prefix or name of a token, key or session",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new Command(
            "revoke",
            "Revoke one or more API tokens, access keys or sessions. Open connections that use them are closed within seconds"
        ).With(tokens, shared.Common.DryRun);
        command.Aliases.Add("rm");
        return command.WithAction(shared, (context, ct) =>
            PerObjectCommandRunner.RunAsync(context, context.Get(tokens), token => RevokeAsync(context, token, ct), ct)
        );
    }

    /// <summary>Warns that the credentials of a restored cluster include those that were revoked after its backup.</summary>
    public static async Task WarnAboutRestoredAsync(CommandContext context, CancellationToken ct)
    {
        var all = await context.Api.CallAsync(UserApi.ListCredentials, ct);
        var others = all
            .Items.Where(item => item.ExpiresAt > context.Time.GetUtcNow() && item.Id != FindOwnId(context))
            .Select(item => new CredentialReference(item.Id, item.User, item.Name))
            .ToList();
        if (others.Count > 0)
            context.Printer.WriteWarning(
                $"These credentials are valid after the restore: {CredentialReference.Format(others)}. If you revoked one after the backup, do so again: gantry token revoke ID"
            );
    }

    private static async Task<int> RevokeAsync(CommandContext context, string token, CancellationToken ct)
    {
        var chosen = context is { IsInteractive: true, IsDryRun: false } ? await ChooseAsync(context, token, ct) : [];
        List<CredentialReference> remaining = [];
        foreach (var (argument, name) in chosen.Select(c => ($"{c.Id}", c.Name)).DefaultIfEmpty((token, token)))
        {
            var revoked = await ChangeEffects.SendAsync(context, UserApi.RevokeCredential.Bind(argument), ct);
            context.Printer.WriteLine(context.IsDryRun ? $"Would revoke {name}." : name);
            foreach (var stack in revoked.PausedSources ?? [])
                context.Printer.WriteWarning(
                    $"Revoking {name} pauses the source of stack {stack}, which it has set up. Check 'gantry source inspect {stack}', and then run: gantry source resume {stack}"
                );
            remaining = [.. remaining.Union(revoked.Descendants ?? []).Except(chosen)];
        }

        if (remaining.Count > 0)
            context.Printer.WriteWarning(
                $"These were created with {token}, and stay valid: {CredentialReference.Format(remaining)}. To revoke them: gantry token revoke {string.Join(' ', remaining.Select(c => c.Id))}"
            );
        return ExitCode.Ok;
    }

    /// <returns>The token and those that it created, in the order of their revocation; empty to revoke only the token.</returns>
    private static async Task<List<CredentialReference>> ChooseAsync(
        CommandContext context,
        string token,
        CancellationToken ct
    )
    {
        var item = await context.Api.CallAsync(UserApi.RevokeCredential.Bind(token).AsDryRun(true), ct);
        if (item.Descendants is not { } descendants)
            return [];
        var question = $"These were created with {token}: {CredentialReference.Format(descendants)}. Revoke them too?";
        if (!await context.Printer.ConfirmAsync(question, ct))
            return [];

        // No request succeeds after the revocation of the token that sends it. The text of the admin token has no ID.
        var own = FindOwnId(context) ?? (item.IsAdminToken ? item.Id : null);
        return [.. descendants.Prepend(new(item.Id, item.User, item.Name)).OrderBy(c => c.Id == own)];
    }

    private static CredentialId? FindOwnId(CommandContext context) =>
        context.Target.Token is { } text && EncodedCredential.TryParse(text, out var own) ? own.Id : null;

    private static TableDefinition<UserCredentialItem> DefineTokenTable() =>
        new(
            ApiJsonContext.Default.UserCredentialItem,
            token => token.Id.ToString(),
            token => token.Id.ToString(),
            [
                new("ID", (token, cell) => cell.FormatId(token.Id.ToString())),
                new("NAME", (token, cell) => cell.Truncate(token.Name, 40)),
                new("USER", (token, _) => token.User),
                new("KIND", (token, _) =>
                    token.Kind == CredentialKind.AccessKey ? "access key" : $"{token.Kind}".ToLowerInvariant()
                ),
                new("ROLES", (token, cell) => token.IsPollOnly ? "only polls"
                    : token.Roles.Count == 0 ? "all roles of the user"
                    : cell.Truncate(string.Join(", ", token.Roles), 40)),
                new("LAST USED", (token, cell) => token.LastUsedAt is { } used ? AgeFormatter.FormatAgo(cell.Now, used)
                    : token.IsAdminToken ? "not recorded"
                    : "never"),
                new("EXPIRES", (token, cell) => token.IsAdminToken ? "never"
                    : token.ExpiresAt > cell.Now
                        ? $"in {AgeFormatter.Format(token.ExpiresAt - cell.Now)}".ToLowerInvariant()
                    : AgeFormatter.FormatAgo(cell.Now, token.ExpiresAt)),
            ],
            new Dictionary<string, FilterKeyDefinition<UserCredentialItem>>
            {
                ["id"] = new(token => [token.Id.ToString()], FilterMatchMode.Beginning),
                ["name"] = new(token => [token.Name]),
                ["user"] = new(token => [token.User]),
                ["label"] = new(token => LabelFormatter.GetFilterValues(token.Labels)),
            }
        );
}
