using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Users;

namespace Gantry.Cli.Commands.Access.Contexts;

/// <summary><c>gantry context …</c>: manages the servers in this user's context file.</summary>
internal static class CliContextCommands
{
    public static Command Create(SharedArguments shared)
    {
        var command = new Command("context", "Manage contexts: saved connections to servers").With(
            CreateLs(shared),
            CreateUse(shared),
            CreateAdd(shared),
            CreateUpdate(shared),
            CreateRm(shared)
        );
        command.Aliases.Add("ctx");
        return command;
    }

    private static Command CreateLs(SharedArguments shared)
    {
        return SharedArguments
            .CreateListCommand("List contexts; * marks the current one")
            .WithListOptions(shared, canTruncate: false)
            .WithAction(shared, (context, _) =>
            {
                var contexts = GetContextFile(context).Load();
                var items = contexts.Contexts.Select(c => new CliContextItem(
                    c.Name,
                    c.Name == contexts.Current,
                    [.. c.Addresses, .. c.Managers],
                    c.Token is not null,
                    c.CertificateAuthority is not null
                ));
                context
                    .CreateListPrinter(CliContextTableDefinition.Create())
                    .Print(new ListResponse<CliContextItem>([.. items], ""));
                return Task.FromResult(ExitCode.Ok);
            });
    }

    private static Command CreateUse(SharedArguments shared)
    {
        var name = shared.CreateContextArgument();
        return new Command("use", "Set the current context")
            .With(name)
            .WithAction(shared, (context, _) =>
            {
                var file = GetContextFile(context);
                var requested = context.Get(name);
                file.Update(saved => RequireContext(saved, requested) with { Current = requested });
                context.Printer.WriteLine($"Switched to context {requested}.");
                return Task.FromResult(ExitCode.Ok);
            });
    }

    private static Command CreateAdd(SharedArguments shared) =>
        CreateSaveCommand(
            shared,
            new Command("add", "Add a context") { Aliases = { "create" } },
            new Argument<string>("NAME") { Description = "Name of the new context" },
            (contexts, name) =>
                contexts.Find(name) is null
                    ? new CliContextFileEntry(name, [], null, null)
                    : throw new CliException(
                        ExitCode.Conflict,
                        $"Context '{name}' already exists.",
                        $"Change it with: gantry context update {name}"
                    )
        );

    private static Command CreateUpdate(SharedArguments shared) =>
        CreateSaveCommand(
            shared,
            new Command("update", "Change the addresses, token or CA of a context. Omitted settings are unchanged"),
            shared.CreateContextArgument(),
            (contexts, name) => contexts.Find(name) ?? throw CreateNotFoundError(name)
        );

    /// <param name="getBase">Returns the context to which the options are applied.</param>
    private static Command CreateSaveCommand(
        SharedArguments shared,
        Command command,
        Argument<string> name,
        Func<CliContextFileContent, string, CliContextFileEntry> getBase
    )
    {
        var addresses = new Option<string[]>("--address")
        {
            Description =
                "Server address: unix:///PATH or https://HOST[:PORT]; repeat for each server of the cluster. Same as --host",
            HelpName = "ADDRESS",
        };
        var tokenFile = new Option<string?>("--token-file")
        {
            Description = "File with the API token; - reads it from standard input",
            HelpName = "FILE",
        };
        var authority = new Option<string?>("--ca")
        {
            Description = "File with the cluster's CA certificate (PEM)",
            HelpName = "FILE",
        };
        var use = new Option<bool>("--use") { Description = "Also make this the current context" };
        return command
            .With(name, addresses, tokenFile, authority, use)
            .WithAction(shared, async (commandContext, ct) =>
            {
                // Standard input comes first: the context file must not be locked while this command waits.
                var token = await ReadAsync(commandContext, commandContext.Get(tokenFile), ct);
                var certificate = await ReadAsync(commandContext, commandContext.Get(authority), ct);
                var file = GetContextFile(commandContext);
                file.Update(saved =>
                {
                    var before = getBase(saved, commandContext.Get(name));
                    List<string> all = [.. commandContext.GetAll(addresses)];
                    if (commandContext.Get(commandContext.Common.Host) is { } host)
                        all.Insert(0, host);
                    if (all.Count == 0)
                        all.AddRange(FindDefaultAddresses(before, token));
                    var context = new CliContextFileEntry(
                        commandContext.Get(name),
                        [.. all.Select(a => ApiAddress.Parse(a).ToString()!)],
                        token?.Trim() ?? before.Token,
                        certificate ?? before.CertificateAuthority
                    )
                    {
                        // Other addresses may be those of another cluster.
                        Managers = all.SequenceEqual(before.Addresses) ? before.Managers : [],
                    };
                    var contexts = saved.With(context);
                    var becomesCurrent = commandContext.Get(use) || contexts.Contexts.Count == 1;
                    return becomesCurrent ? contexts with { Current = context.Name } : contexts;
                });
                commandContext.Printer.WriteLine($"Context {commandContext.Get(name)} saved in {file.Path}.");
                return ExitCode.Ok;
            });
    }

    private static IReadOnlyList<string> FindDefaultAddresses(CliContextFileEntry before, string? token) =>
        before.Addresses.Count > 0
            ? before.Addresses
            : ClusterLocator.FromToken(token?.Trim() ?? "")?.Addresses
                ?? throw CliException.CreateUsageError(
                    "No address given.",
                    "Use --address unix:///PATH or --address https://HOST."
                );

    private static Command CreateRm(SharedArguments shared)
    {
        var names = SharedArguments.ToVariadic(shared.CreateContextArgument());
        var command = new Command("rm", "Remove one or more contexts").With(names);
        command.Aliases.Add("remove");
        return command.WithAction(shared, (context, _) =>
        {
            var file = GetContextFile(context);
            file.Update(contexts =>
            {
                foreach (var requested in context.Get(names))
                    contexts = RequireContext(contexts, requested).Without(requested);
                return contexts;
            });
            foreach (var removed in context.Get(names))
                context.Printer.WriteLine(removed);
            return Task.FromResult(ExitCode.Ok);
        });
    }

    private static CliContextFile GetContextFile(CommandContext context) =>
        CliContextFile.FromEnvironment(context.Environment.Variable);

    private static CliContextFileContent RequireContext(CliContextFileContent contexts, string name) =>
        contexts.Find(name) is null ? throw CreateNotFoundError(name) : contexts;

    private static CliException CreateNotFoundError(string name) =>
        new(ExitCode.NotFound, $"Context '{name}' not found.", "List contexts with: gantry context ls");

    private static async Task<string?> ReadAsync(CommandContext context, string? path, CancellationToken ct)
    {
        if (path is null)
            return null;
        if (path == "-")
            return await context.Printer.ReadLineAsync(ct);
        try
        {
            return await File.ReadAllTextAsync(Path.GetFullPath(path, context.Environment.WorkingDirectory), ct);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                ExitCode.Error,
                $"Cannot read {path}: {ex.Message}",
                "Check that the path is a file and that you have permission to read it.",
                ex
            );
        }
    }
}
