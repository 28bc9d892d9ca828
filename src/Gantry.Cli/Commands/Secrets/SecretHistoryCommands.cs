using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Secrets;

namespace Gantry.Cli.Commands.Secrets;

/// <summary>The commands for the versions of secrets and configs: <c>versions</c>, <c>used-by</c>, <c>rollback</c> and <c>prune</c>.</summary>
internal static class SecretHistoryCommands
{
    public static Command[] Create(SharedArguments parts, SecretKind kind) =>
        [CreateVersions(parts, kind), CreateUsedBy(parts, kind), CreateRollback(parts, kind), CreatePrune(parts, kind)];

    /// <summary>Warns that a value that was changed by hand is replaced by the one in the stack's files.</summary>
    public static void WarnAboutNextDeploy(CommandContext session, SecretItem item)
    {
        if (item.Stack is { } stack)
            session.Printer.WriteNote($"The next deploy of stack {stack} replaces this value with the one from its files. To keep this value, also change it in these files.");
    }

    /// <summary>Prints how to wait for the restarts, since the command does not.</summary>
    public static void PrintRestartHint(CommandContext session, SecretItem item)
    {
        foreach (var restart in item.Restarts)
            session.Printer.WriteLine($"Restarting {restart.Service}. Follow it with: gantry deployment watch {restart.DeploymentId.Value.Shown}");
    }

    public static string DescribeConsumers(SecretItem item) => item.UsedBy.Count > 0 ? $" Services that use it: {string.Join(", ", item.UsedBy)}." : "";

    private static Command CreateVersions(SharedArguments parts, SecretKind kind)
    {
        var word = SecretKindNames.Format(kind);
        var name = CreateNameArgument(word);
        return new Command("versions", $"List the stored versions of a {word}").With(name).WithListOptions(parts, canWatch: true)
            .WithAction(parts, (session, ct) => session.ListAsync(ApiPathBuilder.Build($"{word}s", session.Get(name), "versions"), DefineVersionList, ct));
    }

    private static Command CreateUsedBy(SharedArguments parts, SecretKind kind)
    {
        var word = SecretKindNames.Format(kind);
        var name = CreateNameArgument(word);
        return new Command("used-by", $"List the services and tasks that use a {word}").With(name).WithListOptions(parts, canWatch: true)
            .WithAction(parts, (session, ct) => session.ListAsync(ApiPathBuilder.Build($"{word}s", session.Get(name), "uses"), DefineConsumerList, ct));
    }

    private static Command CreateRollback(SharedArguments parts, SecretKind kind)
    {
        var word = SecretKindNames.Format(kind);
        var name = CreateNameArgument(word);
        var version = new Argument<int?>("VERSION") { Description = "Version to restore (default: the newest one whose value differs from the current value)", Arity = ArgumentArity.ZeroOrOne };
        return new Command("rollback", $"Restore an older version of a {word} as a new version, and update the services that use it")
            .With(name, version, parts.Common.DryRun)
            .WithAction(parts, async (session, ct) =>
            {
                var item = await session.Api.CallAsync(
                    ApiRequest.Post(session.BuildChangePath($"{word}s", session.Get(name), "rollback"), new SecretRollbackRequest(session.Get(version)), ApiJsonContext.Default.SecretRollbackRequest),
                    ApiJsonContext.Default.SecretItem,
                    ct);
                session.Printer.WriteLine($"{item.Name} {(session.IsDryRun ? "would be" : "is")} at version {item.Version}, with the value of version {item.RestoredVersion}.{DescribeConsumers(item)}");
                PrintRestartHint(session, item);
                WarnAboutNextDeploy(session, item);
                return ExitCode.Ok;
            });
    }

    private static Command CreatePrune(SharedArguments parts, SecretKind kind)
    {
        var word = SecretKindNames.Format(kind);
        var names = new Argument<string[]>("NAME") { Description = $"Only remove old versions of these {word}s (default: of all)", Arity = ArgumentArity.ZeroOrMore };
        var all = new Option<bool>("--all", "-a") { Description = $"Also remove {word}s that no service uses" };
        return new Command("prune", $"Remove old {word} versions that no task uses").With(names, all, parts.Common.Yes, parts.Common.DryRun)
            .WithAction(parts, async (session, ct) =>
            {
                // The preview also finds mistyped names before anything is removed.
                var wanted = session.Get(names) is { Length: > 0 } given ? given : await FetchAllNamesAsync(session, word, ct);
                var preview = await PruneAsync(session, word, wanted, session.Get(all), dryRun: true, ct);
                if (preview.Count == 0)
                    session.Printer.WriteNote("Nothing to remove: all old versions are used by tasks, or may be needed to roll back an update in progress.");
                var question = $"Remove {string.Join("; ", preview.Select(p => DescribePruned(p, word)))}?";
                if (preview.Count > 0 && !session.IsDryRun && !session.Get(session.Common.Yes) && !await ConfirmationPrompt.ConfirmAsync(session, preview: null, question, ct))
                    return ExitCode.Error;

                var removed = session.IsDryRun ? preview : await PruneAsync(session, word, preview.Select(p => p.Name), session.Get(all), dryRun: false, ct);
                foreach (var secret in removed)
                    session.Printer.WriteLine($"{(session.IsDryRun ? "Would remove" : "Removed")} {DescribePruned(secret, word)}.");
                return ExitCode.Ok;
            });
    }

    private static async Task<IEnumerable<string>> FetchAllNamesAsync(CommandContext session, string word, CancellationToken ct) =>
        (await session.Api.GetAsync(ApiPathBuilder.Build($"{word}s"), ApiJsonContext.Default.ListResponseSecretItem, ct)).Items.Select(i => i.Name);

    /// <returns>Those of which something is removed.</returns>
    private static async Task<IReadOnlyList<SecretPruneResult>> PruneAsync(CommandContext session, string word, IEnumerable<string> names, bool all, bool dryRun, CancellationToken ct)
    {
        var pruned = new List<SecretPruneResult>();
        foreach (var name in names.Distinct())
        {
            pruned.Add(await session.Api.CallAsync(
                ApiRequest.Post(ApiPathBuilder.With(ApiPathBuilder.Build($"{word}s", name, "prune"), ("dryRun", ApiPathBuilder.FormatFlag(dryRun))), new SecretPruneRequest(all), ApiJsonContext.Default.SecretPruneRequest),
                ApiJsonContext.Default.SecretPruneResult,
                ct));
        }

        return [.. pruned.Where(p => p.Versions.Count > 0)];
    }

    private static string DescribePruned(SecretPruneResult removed, string word) => removed.IsRemoved
        ? $"{word} {removed.Name}"
        : $"version{(removed.Versions.Count > 1 ? "s" : "")} {string.Join(", ", removed.Versions)} of {removed.Name}";

    private static Argument<string> CreateNameArgument(string word) => new("NAME") { Description = $"Name of the {word}" };

    private static ListCommandDefinition<SecretVersionItem> DefineVersionList() => new(
        new TableDefinition<SecretVersionItem>(
            ApiJsonContext.Default.SecretVersionItem,
            item => $"{item.Version}",
            item => $"{item.Version}",
            [
                new("VERSION", (item, _) => $"{item.Version}"),
                new("CREATED", (item, cell) => AgeFormatter.FormatAgo(cell.Now, item.CreatedAt)),
                new("BY", (item, _) => item.CreatedBy),
                new("USED BY", (item, _) => string.Join(", ", item.UsedBy)),
                new("STATUS", (item, _) => string.Join(", ", GetStatus(item))),
            ],
            new Dictionary<string, FilterKeyDefinition<SecretVersionItem>> { ["service"] = new(item => item.UsedBy) }),
        ApiJsonContext.Default.ListResponseSecretVersionItem,
        ApiJsonContext.Default.WatchEventSecretVersionItem);

    private static IEnumerable<string> GetStatus(SecretVersionItem item)
    {
        if (item.IsCurrent)
            yield return "current";
        if (item.RestoredVersion is { } restored)
            yield return $"restored from version {restored}";
    }

    private static ListCommandDefinition<SecretConsumerItem> DefineConsumerList() => new(
        new TableDefinition<SecretConsumerItem>(
            ApiJsonContext.Default.SecretConsumerItem,
            use => use.Task ?? use.Service,
            use => use.Task ?? use.Service,
            [
                new("SERVICE", (use, _) => use.Service),
                new("VERSION", (use, _) => $"{use.Version}"),
                new("TASK", (use, _) => use.Task ?? ""),
                new("NODE", (use, _) => use.Node ?? ""),
                new("STATE", (use, _) => use.State ?? ""),
            ],
            new Dictionary<string, FilterKeyDefinition<SecretConsumerItem>>
            {
                ["service"] = new(use => [use.Service]),
                ["node"] = new(use => [use.Node ?? ""]),
                ["version"] = new(use => [$"{use.Version}"]),
            })
        {
            Key = use => use.Key,
        },
        ApiJsonContext.Default.ListResponseSecretConsumerItem,
        ApiJsonContext.Default.WatchEventSecretConsumerItem);
}
