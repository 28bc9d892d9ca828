using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Contexts;

/// <summary><c>gantry context …</c>: manages the servers in this user's context file.</summary>
internal static class CliContextCommands
{
    public static Command Create(SharedArguments parts)
    {
        var command = new Command("context", "Manage contexts: saved connections to servers")
            .With(CreateLs(parts), CreateUse(parts), CreateAdd(parts), CreateUpdate(parts), CreateRm(parts));
        command.Aliases.Add("ctx");
        return command;
    }

    private static Command CreateLs(SharedArguments parts)
    {
        return SharedArguments.CreateListCommand("List contexts; * marks the current one").WithListOptions(parts, canTruncate: false).WithAction(parts, (session, _) =>
        {
            var contexts = GetContextFile(session).Load();
            var items = contexts.Contexts.Select(c => new CliContextItem(
                c.Name, c.Name == contexts.Current, c.Addresses, c.Token is not null, c.CertificateAuthority is not null));
            session.CreateListPrinter(CliContextTableDefinition.Create()).Print(new ListResponse<CliContextItem>([.. items], ""));
            return Task.FromResult(ExitCode.Ok);
        });
    }

    private static Command CreateUse(SharedArguments parts)
    {
        var name = parts.CreateContextArgument();
        return new Command("use", "Set the current context").With(name).WithAction(parts, (session, _) =>
        {
            var file = GetContextFile(session);
            var contexts = file.Load();
            var wanted = session.Get(name);
            if (contexts.Find(wanted) is null)
                throw CreateNotFoundError(wanted);
            file.Save(contexts with { Current = wanted });
            session.Printer.WriteLine($"Switched to context {wanted}.");
            return Task.FromResult(ExitCode.Ok);
        });
    }

    private static Command CreateAdd(SharedArguments parts) => CreateSaveCommand(
        parts,
        new Command("add", "Add a context") { Aliases = { "create" } },
        new Argument<string>("NAME") { Description = "Name of the new context" },
        (contexts, name) => contexts.Find(name) is null
            ? new CliContextFileEntry(name, [], null, null)
            : throw new CliException(ExitCode.Conflict, $"Context '{name}' already exists.", $"Change it with: gantry context update {name}"));

    private static Command CreateUpdate(SharedArguments parts) => CreateSaveCommand(
        parts,
        new Command("update", "Change the addresses, token or CA of a context. What you leave out is kept"),
        parts.CreateContextArgument(),
        (contexts, name) => contexts.Find(name) ?? throw CreateNotFoundError(name));

    /// <param name="getBase">Returns the context to which the options are applied.</param>
    private static Command CreateSaveCommand(SharedArguments parts, Command command, Argument<string> name, Func<CliContextFileContent, string, CliContextFileEntry> getBase)
    {
        var addresses = new Option<string[]>("--address")
        {
            Description = "Server address: unix:///PATH or https://HOST[:PORT]; repeat for each server of the cluster. Same as --host",
            HelpName = "ADDRESS",
        };
        var tokenFile = new Option<string?>("--token-file") { Description = "File with the API token; - reads it from standard input", HelpName = "FILE" };
        var authority = new Option<string?>("--ca") { Description = "File with the cluster's CA certificate (PEM)", HelpName = "FILE" };
        var use = new Option<bool>("--use") { Description = "Also make this the current context" };
        return command.With(name, addresses, tokenFile, authority, use)
            .WithAction(parts, async (session, ct) =>
            {
                var file = GetContextFile(session);
                var before = getBase(file.Load(), session.Get(name));
                List<string> all = [.. session.GetAll(addresses)];
                if (session.Get(session.Common.Host) is { } host)
                    all.Insert(0, host);
                if (all.Count == 0)
                    all.AddRange(before.Addresses);
                if (all.Count == 0)
                    throw CliException.CreateUsageError("No address given.", "Use --address unix:///PATH or --address https://HOST.");
                var context = new CliContextFileEntry(
                    session.Get(name),
                    [.. all.Select(a => ApiAddress.Parse(a).ToString()!)],
                    await ReadAsync(session, session.Get(tokenFile), ct) is { } token ? token.Trim() : before.Token,
                    await ReadAsync(session, session.Get(authority), ct) ?? before.CertificateAuthority);
                var contexts = file.Load().With(context);
                file.Save(session.Get(use) || contexts.Contexts.Count == 1 ? contexts with { Current = context.Name } : contexts);
                session.Printer.WriteLine($"Context {context.Name} saved in {file.Path}.");
                return ExitCode.Ok;
            });
    }

    private static Command CreateRm(SharedArguments parts)
    {
        var names = SharedArguments.ToVariadic(parts.CreateContextArgument());
        var command = new Command("rm", "Remove one or more contexts").With(names);
        command.Aliases.Add("remove");
        return command.WithAction(parts, (session, _) =>
        {
            var file = GetContextFile(session);
            var contexts = file.Load();
            foreach (var wanted in session.Get(names))
            {
                if (contexts.Find(wanted) is null)
                    throw CreateNotFoundError(wanted);
                contexts = contexts.Without(wanted);
            }

            file.Save(contexts);
            foreach (var removed in session.Get(names))
                session.Printer.WriteLine(removed);
            return Task.FromResult(ExitCode.Ok);
        });
    }

    private static CliContextFile GetContextFile(CommandContext session) => CliContextFile.FromEnvironment(session.Environment.Variable);

    private static CliException CreateNotFoundError(string name) =>
        new(ExitCode.NotFound, $"Context '{name}' not found.", "List contexts with: gantry context ls");

    private static async Task<string?> ReadAsync(CommandContext session, string? path, CancellationToken ct)
    {
        if (path is null)
            return null;
        if (path == "-")
            return await session.Printer.ReadLineAsync(ct);
        try
        {
            return await File.ReadAllTextAsync(Path.GetFullPath(path, session.Environment.WorkingDirectory), ct);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.Error, $"Cannot read {path}: {e.Message}", "Check that the path is a file and that you have permission to read it.", e);
        }
    }
}
