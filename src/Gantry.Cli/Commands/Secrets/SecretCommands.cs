using System.CommandLine;
using System.Security.Cryptography;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Secrets;

namespace Gantry.Cli.Commands.Secrets;

/// <summary><c>gantry secret …</c> and <c>gantry config …</c> for configs that the cluster stores.</summary>
internal static class SecretCommands
{
    public static Command Create(SharedArguments parts) =>
        new Command("secret", "Manage secrets").With([.. CreateSubcommands(parts, SecretKind.Secret), CreateRotateKey(parts)]);

    public static Command CreateConfig(SharedArguments parts) =>
        new Command("config", "Manage configs. To print the merged compose files, use 'gantry stack config'").With(CreateSubcommands(parts, SecretKind.Config));

    /// <summary>The commands that secrets and configs share.</summary>
    private static Command[] CreateSubcommands(SharedArguments parts, SecretKind kind) =>
        [CreateSet(parts, kind, isNew: true), CreateSet(parts, kind, isNew: false), CreateLs(parts, kind), CreateInspect(parts, kind), CreateRm(parts, kind), .. SecretHistoryCommands.Create(parts, kind)];

    private static ListCommandDefinition<SecretItem> DefineList() => new(
        new TableDefinition<SecretItem>(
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
                ["name"] = new(secret => [secret.Name]),
                ["stack"] = new(secret => [secret.Stack ?? ""]),
            }),
        ApiJsonContext.Default.ListResponseSecretItem,
        ApiJsonContext.Default.WatchEventSecretItem);

    private static Command CreateSet(SharedArguments parts, SecretKind kind, bool isNew)
    {
        var word = SecretKindNames.Format(kind);
        var name = new Argument<string>("NAME") { Description = $"Name of the {word}" };
        var file = new Argument<string?>("FILE") { Description = "File with the value; - reads standard input (default)", Arity = ArgumentArity.ZeroOrOne };
        var generate = new Option<int?>("--generate") { Description = "Generate a random value with this many letters and digits", HelpName = "LENGTH" };
        var command = isNew
            ? new Command("create", $"Create a {word}. Fails if it exists already")
            : new Command("set", $"Create a {word}, or store a new version of an existing one. Services that use it are updated");
        command.With(name, file, parts.Common.DryRun);
        if (kind == SecretKind.Secret)
            command.Add(generate);
        return command.WithAction(parts, async (session, ct) =>
        {
            var length = kind == SecretKind.Secret ? session.Get(generate) : null;
            var value = length is { } count ? GenerateValue(count) : await ReadAsync(session, session.Get(file), ct);
            var request = ApiRequest.Put(session.BuildChangePath($"{word}s", session.Get(name)), new PutSecretRequest(value), ApiJsonContext.Default.PutSecretRequest);
            var item = await session.Api.CallAsync(isNew ? request.Expect(isNew) : request, ApiJsonContext.Default.SecretItem, ct);
            session.Printer.WriteLine($"{item.Name} {(session.IsDryRun ? "would be" : "is")} at version {item.Version}.{SecretHistoryCommands.DescribeConsumers(item)}");
            SecretHistoryCommands.PrintRestartHint(session, item);
            SecretHistoryCommands.WarnAboutNextDeploy(session, item);
            return ExitCode.Ok;
        });
    }

    private static Command CreateLs(SharedArguments parts, SecretKind kind)
    {
        return SharedArguments.CreateListCommand($"List {SecretKindNames.Format(kind)}s").WithListOptions(parts, canWatch: true).WithAction(parts, (session, ct) => session.ListAsync(ApiPathBuilder.Build($"{SecretKindNames.Format(kind)}s"), DefineList, ct));
    }

    private static Command CreateInspect(SharedArguments parts, SecretKind kind)
    {
        var names = CreateNamesArgument(kind);
        var description = kind == SecretKind.Config ? "Show details of one or more configs, with their content" : "Show details of one or more secrets, without their values";
        return new Command("inspect", description).With(names).WithInspectOptions(parts)
            .WithAction(parts, (session, ct) => session.InspectAsync($"{SecretKindNames.Format(kind)}s", session.Get(names), DefineList, ApiJsonContext.Default.SecretItem, ct));
    }

    private static Command CreateRm(SharedArguments parts, SecretKind kind)
    {
        var names = CreateNamesArgument(kind);
        return new Command("rm", $"Remove one or more {SecretKindNames.Format(kind)}s. They must not be used by any service").With(names, parts.Common.DryRun)
            .WithAction(parts, (session, ct) => PerObjectCommandRunner.DeleteAsync(session, $"{SecretKindNames.Format(kind)}s", session.Get(names), name => $"Would remove {name}.", ct));
    }

    private static Command CreateRotateKey(SharedArguments parts) =>
        new Command("rotate-key", "Encrypt all secrets, configs, registry logins, certificate keys and access keys with a new key. Containers keep running").With(parts.Common.DryRun)
            .WithAction(parts, async (session, ct) =>
            {
                var rotation = await session.Api.CallAsync(ApiRequest.Post(session.BuildChangePath("data-key", "rotate")), ApiJsonContext.Default.ReencryptionResult, ct);
                var what = $"{rotation.Values} values and the files of {rotation.StackRevisions} stack revisions";
                session.Printer.WriteLine(session.IsDryRun ? $"Would encrypt {what} with a new key." : $"Key rotated: {what} are now encrypted with the new key.");
                return ExitCode.Ok;
            });

    private static Argument<string[]> CreateNamesArgument(SecretKind kind) => new("NAME") { Description = $"Name of the {SecretKindNames.Format(kind)}", Arity = ArgumentArity.OneOrMore };

    private static byte[] GenerateValue(int length) => length is > 0 and <= 1_000
        ? System.Text.Encoding.ASCII.GetBytes(RandomNumberGenerator.GetString("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789", length))
        : throw CliException.CreateUsageError($"--generate {length}: must be between 1 and 1000.");

    private static async Task<byte[]> ReadAsync(CommandContext session, string? file, CancellationToken ct)
    {
        if (file is not (null or "-"))
            return await ComposeProjectFileReader.ReadBytesAsync("file", file, Path.GetFullPath(file, session.Environment.WorkingDirectory), ct);
        if (session.Environment.InIsTerminal)
            throw CliException.CreateUsageError("No value given.", "Specify a file, or pass the value on standard input.");
        using var value = new MemoryStream();
        await session.Environment.In.CopyToAsync(value, ct);
        return value.ToArray();
    }
}
