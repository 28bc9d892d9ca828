using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Secrets;

namespace Gantry.Cli.Commands.Apps.Secrets;

/// <summary>
/// The commands for the versions of secrets and configs: <c>versions</c>, <c>used-by</c>, <c>rollback</c> and
/// <c>prune</c>.
/// </summary>
internal static class SecretHistoryCommands
{
    public static Command[] Create(SharedArguments shared, SecretKind kind) =>
        [
            CreateVersions(shared, kind),
            CreateUsedBy(shared, kind),
            CreateRollback(shared, kind),
            CreatePrune(shared, kind),
        ];

    private static Command CreateVersions(SharedArguments shared, SecretKind kind)
    {
        var kindName = SecretKindNames.Format(kind);
        var name = CreateNameArgument(kindName);
        return new Command("versions", $"List the stored versions of a {kindName}")
            .With(name)
            .With(SecretNames.GetOptions(shared, kind))
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, async (context, ct) =>
            {
                var target = await SecretNames.ResolveAsync(context, kind, [context.Get(name)], isChange: false, ct);
                return await target.Context.ListAsync(
                    SecretApi.ListVersions(kind).Bind(target.Names[0]),
                    DefineVersionTable,
                    ct
                );
            });
    }

    private static Command CreateUsedBy(SharedArguments shared, SecretKind kind)
    {
        var kindName = SecretKindNames.Format(kind);
        var name = CreateNameArgument(kindName);
        return new Command("used-by", $"List the services and tasks that use a {kindName}")
            .With(name)
            .With(SecretNames.GetOptions(shared, kind))
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, async (context, ct) =>
            {
                var target = await SecretNames.ResolveAsync(context, kind, [context.Get(name)], isChange: false, ct);
                return await target.Context.ListAsync(
                    SecretApi.ListConsumers(kind).Bind(target.Names[0]),
                    DefineConsumerTable,
                    ct
                );
            });
    }

    private static Command CreateRollback(SharedArguments shared, SecretKind kind)
    {
        var kindName = SecretKindNames.Format(kind);
        var command = new Command(
            "rollback",
            $"Restore an older version of a {kindName} as a new version, and update the services that use it"
        );
        var name = command.Declare(CreateNameArgument(kindName));
        var version = command.Declare(
            new Argument<int?>("VERSION")
            {
                Description = "Version to restore (default: the newest one whose value differs from the current value)",
                Arity = ArgumentArity.ZeroOrOne,
            }
        );
        return command
            .With([
                shared.Common.DryRun,
                .. SecretChangeSubmitter.GetWaitOptions(shared),
                .. SecretNames.GetOptions(shared, kind),
            ])
            .WithAction(shared, async (context, ct) =>
            {
                var target = await SecretNames.ResolveAsync(context, kind, [context.Get(name)], isChange: true, ct);
                var rollback = SecretApi
                    .RollBack(kind)
                    .Bind(target.Names[0], new SecretRollbackRequest(context.Get(version)));
                return await new SecretChangeSubmitter(context, kind).RunAsync(rollback, ct);
            });
    }

    private static Command CreatePrune(SharedArguments shared, SecretKind kind)
    {
        var kindName = SecretKindNames.Format(kind);
        var command = new Command("prune", $"Remove old {kindName} versions that no task uses");
        var names = command.Declare(
            new Argument<string[]>("NAME")
            {
                Description = $"Only remove old versions of these {kindName}s (default: of all)",
                Arity = ArgumentArity.ZeroOrMore,
            }
        );
        var all = command.AddFlag("--all", $"Also remove {kindName}s that no service uses", "-a");
        return command
            .With(shared.Common.Yes, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                // The preview also finds mistyped names before anything is removed.
                var desired = context.Get(names) is { Length: > 0 } specified
                    ? specified
                    : await FetchAllNamesAsync(context, kind, ct);
                var preview = await PruneAsync(context, kind, desired, context.Get(all), dryRun: true, ct);
                if (preview.Count == 0)
                    context.Printer.WriteNote(
                        "Nothing to remove: all old versions are used by tasks, or may be needed to roll back an update in progress."
                    );
                var question = $"Remove {string.Join("; ", preview.Select(p => DescribePruned(p, kindName)))}?";
                if (
                    preview.Count > 0
                    && !context.IsDryRun
                    && !context.Get(context.Common.Yes)
                    && !await ConfirmationPrompt.ConfirmAsync(context, preview: null, question, ct)
                )
                    return ExitCode.Error;

                var removed = context.IsDryRun
                    ? preview
                    : await PruneAsync(context, kind, preview.Select(p => p.Name), context.Get(all), dryRun: false, ct);
                foreach (var secret in removed)
                    context.Printer.WriteLine(
                        $"{(context.IsDryRun ? "Would remove" : "Removed")} {DescribePruned(secret, kindName)}."
                    );
                return ExitCode.Ok;
            });
    }

    private static async Task<IEnumerable<string>> FetchAllNamesAsync(
        CommandContext context,
        SecretKind kind,
        CancellationToken ct
    ) => (await context.Api.CallAsync(SecretApi.List(kind), ct)).Items.Select(i => i.Name);

    /// <returns>The secrets or configs from which versions are removed.</returns>
    private static async Task<IReadOnlyList<SecretPruneResult>> PruneAsync(
        CommandContext context,
        SecretKind kind,
        IEnumerable<string> names,
        bool all,
        bool dryRun,
        CancellationToken ct
    )
    {
        var pruned = new List<SecretPruneResult>();
        foreach (var name in names.Distinct())
        {
            pruned.Add(
                await context.Api.CallAsync(
                    SecretApi.Prune(kind).Bind(name, new SecretPruneRequest(all)).AsDryRun(dryRun),
                    ct
                )
            );
        }

        return [.. pruned.Where(p => p.Versions.Count > 0)];
    }

    private static string DescribePruned(SecretPruneResult removed, string kindName) =>
        removed.IsRemoved
            ? $"{kindName} {removed.Name}"
            : $"version{(removed.Versions.Count > 1 ? "s" : "")} {string.Join(", ", removed.Versions)} of {removed.Name}";

    private static Argument<string> CreateNameArgument(string kindName) =>
        new("NAME") { Description = $"Name of the {kindName}" };

    private static TableDefinition<SecretVersionItem> DefineVersionTable() =>
        new(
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
            new Dictionary<string, FilterKeyDefinition<SecretVersionItem>> { ["service"] = new(item => item.UsedBy) }
        );

    private static IEnumerable<string> GetStatus(SecretVersionItem item)
    {
        if (item.IsCurrent)
            yield return "current";
        if (item.RestoredVersion is { } restored)
            yield return $"restored from version {restored}";
    }

    private static TableDefinition<SecretConsumerItem> DefineConsumerTable() =>
        new(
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
            }
        )
        {
            Key = use => use.Key,
        };
}
