using System.CommandLine;
using System.Text;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Secrets;

namespace Gantry.Cli.Commands.Apps.Secrets;

/// <summary><c>gantry secret …</c> and <c>gantry config …</c> for configs that the cluster stores.</summary>
internal static class SecretCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("secret", "Manage secrets").With([
            .. CreateSubcommands(shared, SecretKind.Secret),
            CreateRotateKey(shared),
        ]);

    public static Command CreateConfig(SharedArguments shared) =>
        new Command("config", "Manage configs. To print the merged compose files, use 'gantry stack config'").With(
            CreateSubcommands(shared, SecretKind.Config)
        );

    /// <summary>The commands that secrets and configs share.</summary>
    private static Command[] CreateSubcommands(SharedArguments shared, SecretKind kind) =>
        [
            CreateSet(shared, kind, isNew: true),
            CreateSet(shared, kind, isNew: false),
            CreateLs(shared, kind),
            CreateInspect(shared, kind),
            CreateRm(shared, kind),
            .. SecretHistoryCommands.Create(shared, kind),
        ];

    private static TableDefinition<SecretItem> DefineTable() =>
        new(
            ApiJsonContext.Default.SecretItem,
            secret => secret.Name,
            secret => secret.Name,
            [
                new("NAME", (secret, _) => secret.Name),
                new("VERSION", (secret, _) => $"{secret.Version}"),
                new("STACK", (secret, _) => secret.Stack ?? ""),
                new("UPDATED", (secret, cell) => AgeFormatter.FormatAgo(cell.Now, secret.UpdatedAt)),
                new("USED BY", (secret, _) => string.Join(", ", secret.UsedBy)),
            ],
            new Dictionary<string, FilterKeyDefinition<SecretItem>>
            {
                ["label"] = new(secret => LabelFormatter.GetFilterValues(secret.Labels)),
                ["name"] = new(secret => [secret.Name]),
                ["stack"] = new(secret => [secret.Stack ?? ""]),
            }
        );

    private static Command CreateSet(SharedArguments shared, SecretKind kind, bool isNew)
    {
        var kindName = SecretKindNames.Format(kind);
        var name = new Argument<string>("NAME") { Description = $"Name of the {kindName}" };
        var file = new Argument<string?>("FILE")
        {
            Description =
                kind == SecretKind.Secret
                    ? "File with the value. Without one, it is asked for, or read from standard input"
                    : "File with the value; - reads standard input (default)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var generate = new Option<int?>("--generate")
        {
            Description = "Generate a random value with this many letters and digits",
            HelpName = "LENGTH",
        };
        var command = isNew
            ? new Command("create", $"Create a {kindName}. Fails if it exists already")
            : new Command(
                "set",
                $"Create a {kindName}, or store a new version of an existing one. Services that use it are updated"
            );
        var labels = LabelOption.Create();
        command.With(name, file, labels, shared.Common.DryRun).With(SecretNames.GetOptions(shared, kind));
        if (kind == SecretKind.Secret)
            command.Add(generate);
        if (!isNew)
            command.With(SecretChangeSubmitter.GetWaitOptions(shared));
        return command.WithAction(shared, async (context, ct) =>
        {
            if (context.Get(name).Contains('='))
                throw CreateValueArgumentError(kindName, "A name cannot contain '='.");
            var target = await SecretNames.ResolveAsync(context, kind, [context.Get(name)], isChange: true, ct);
            var value =
                kind == SecretKind.Secret
                    ? await ReadSecretAsync(context, context.Get(file), context.Get(generate), ct)
                    : await InputFile.ReadAsync(context, context.Get(file), ct);
            var body = new PutSecretRequest(value, LabelOption.Parse(context.GetAll(labels))) { Stack = target.Stack };
            var request = SecretApi.Put(kind).Bind(target.Names[0], body);
            return await new SecretChangeSubmitter(context, kind).RunAsync(isNew ? request.Expect(isNew) : request, ct);
        });
    }

    private static Command CreateLs(SharedArguments shared, SecretKind kind)
    {
        return SharedArguments
            .CreateListCommand($"List {SecretKindNames.Format(kind)}s")
            .WithListOptions(shared, canWatch: true)
            .WithAction(shared, (context, ct) => context.ListAsync(SecretApi.List(kind), DefineTable, ct));
    }

    private static Command CreateInspect(SharedArguments shared, SecretKind kind)
    {
        var names = CreateNamesArgument(kind);
        var description =
            kind == SecretKind.Config
                ? "Show details of one or more configs, with their content"
                : "Show details of one or more secrets, without their values";
        return new Command("inspect", description)
            .With(names)
            .With(SecretNames.GetOptions(shared, kind))
            .WithInspectOptions(shared)
            .WithAction(shared, async (context, ct) =>
            {
                var target = await SecretNames.ResolveAsync(context, kind, context.Get(names), isChange: false, ct);
                return await target.Context.InspectAsync(
                    SecretApi.Get(kind),
                    SecretApi.List(kind),
                    target.Names,
                    DefineTable,
                    ct
                );
            });
    }

    private static Command CreateRm(SharedArguments shared, SecretKind kind)
    {
        var names = CreateNamesArgument(kind);
        return new Command(
            "rm",
            $"Remove one or more {SecretKindNames.Format(kind)}s. They must not be used by any service"
        )
            .With(names, shared.Common.DryRun)
            .With(SecretNames.GetOptions(shared, kind))
            .WithAction(shared, async (context, ct) =>
            {
                var target = await SecretNames.ResolveAsync(context, kind, context.Get(names), isChange: true, ct);
                return await PerObjectCommandRunner.ChangeEachAsync(
                    context,
                    SecretApi.Remove(kind),
                    target.Names,
                    name => $"Would remove {name}.",
                    ct
                );
            });
    }

    private static Command CreateRotateKey(SharedArguments shared) =>
        new Command(
            "rotate-key",
            "Encrypt all secrets, configs, registry logins, certificate keys and access keys with a new key. Containers keep running"
        )
            .With(shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var rotation = await context.ChangeAsync(SecretApi.RotateDataKey, ct);
                var description =
                    $"{rotation.Values} values and the files of {rotation.StackRevisions} stack revisions";
                context.Printer.WriteLine(
                    context.IsDryRun
                        ? $"Would encrypt {description} with a new key."
                        : $"Key rotated: {description} are now encrypted with the new key."
                );
                return ExitCode.Ok;
            });

    private static Argument<string[]> CreateNamesArgument(SecretKind kind) =>
        new("NAME") { Description = $"Name of the {SecretKindNames.Format(kind)}", Arity = ArgumentArity.OneOrMore };

    private static async Task<byte[]> ReadSecretAsync(
        CommandContext context,
        string? file,
        int? length,
        CancellationToken ct
    )
    {
        if (length is <= 0 or > SecretGenerator.MaxLength)
            throw CliException.CreateUsageError(
                $"--generate {length}: must be between 1 and {SecretGenerator.MaxLength}."
            );
        if (length is { } count)
            return SecretGenerator.Generate(count);
        if (file is null && context.Environment.InIsTerminal)
            return Encoding.UTF8.GetBytes(await MissingArgumentPrompt.ReadSecretAsync(context, "Value: ", "FILE", ct));

        // The argument may be the value itself, which no message may repeat.
        if (file is not (null or "-") && !Path.Exists(Path.GetFullPath(file, context.Environment.WorkingDirectory)))
            throw CreateValueArgumentError("secret", "The second argument is not an existing file.");
        return await InputFile.ReadAsync(context, file, ct);
    }

    private static CliException CreateValueArgumentError(string kindName, string problem) =>
        CliException.CreateUsageError(
            $"{problem} The value of a {kindName} is never an argument, because shells and process lists show those.",
            $"Run 'gantry {kindName} set NAME' to enter it, name a file that has it, or pass it on standard input."
        );
}
