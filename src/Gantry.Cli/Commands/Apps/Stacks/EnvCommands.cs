using System.CommandLine;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Compose.Interpolation;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary><c>gantry env …</c>: the variables that the cluster keeps for a stack.</summary>
internal static class EnvCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("env", "Keep the project's variables in the cluster, in place of .env").With(
            CreateLs(shared),
            CreateSet(shared),
            CreateRm(shared),
            CreateImport(shared)
        );

    /// <summary>Returns a line that <see cref="DotenvParser"/> reads back unchanged.</summary>
    public static string FormatLine(string name, string value)
    {
        if (value.All(c => char.IsAsciiLetterOrDigit(c) || "_-./:@,+=%".Contains(c)))
            return $"{name}={value}";
        var escaped = value
            .Replace("\\", "\\\\")
            .Replace("\"", "\\\"")
            .Replace("$", "\\$")
            .Replace("\n", "\\n")
            .Replace("\r", "\\r");
        return $"{name}=\"{escaped}\"";
    }

    private static Command CreateLs(SharedArguments shared)
    {
        var command = SharedArguments
            .CreateListCommand("Print the stored variables, in the format of .env")
            .With(shared.Common.Project.Name);
        var quiet = command.AddFlag("--quiet", "Only print the names", "-q");
        var previews = command.Declare(CreatePreviewsOption());
        return command.WithAction(shared, async (context, ct) =>
        {
            var target = await new ProjectLocator(context, isChange: false).GetAsync("env ls -p STACK", ct);
            var inputs = await target.Context.Api.CallAsync(
                StackApi.GetInputs.Bind(target.Stack).WithQuery("previews", context.Get(previews)),
                ct
            );
            foreach (var (name, value) in inputs.Variables.OrderBy(variable => variable.Key, StringComparer.Ordinal))
            {
                var line = context.Get(quiet) ? name : FormatLine(name, value);
                context.Printer.WriteLine(context.Printer.IsTerminal ? TerminalTextSanitizer.Sanitize(line) : line);
            }

            foreach (var (name, value) in context.Get(quiet) ? [] : inputs.NotApplied?.ToList() ?? [])
                context.Printer.WriteLine(
                    $"# Not applied: {TerminalTextSanitizer.Sanitize(value is null ? $"the removal of {name}" : FormatLine(name, value))}"
                );
            return ExitCode.Ok;
        });
    }

    private static Command CreateSet(SharedArguments shared)
    {
        var variables = new Argument<string[]>("NAME=VALUE")
        {
            Description = "With only NAME, the value is asked for, or read from standard input",
            Arity = ArgumentArity.OneOrMore,
        };
        return CreateChange(
            shared,
            "set",
            "Store variables, and deploy the stack with them",
            variables,
            async (context, ct) =>
            {
                var texts = context.Get(variables);
                if (texts.Length > 1 && texts.Any(text => !text.Contains('=')))
                    throw CliException.CreateUsageError(
                        "Write each variable as NAME=VALUE, or name only one to be asked for its value."
                    );
                if (texts is [var name] && !name.Contains('='))
                    return new(new Dictionary<string, string> { [name] = await ReadValueAsync(context, name, ct) });
                return new(
                    texts
                        .Select(text => text.Split('=', 2))
                        .GroupBy(parts => parts[0])
                        .ToDictionary(same => same.Key, same => same.Last()[1])
                );
            }
        );
    }

    private static Command CreateRm(SharedArguments shared)
    {
        var names = new Argument<string[]>("NAME")
        {
            Description = "Names of stored variables",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = CreateChange(
            shared,
            "rm",
            "Remove stored variables, and deploy the stack without them",
            names,
            (context, _) => Task.FromResult(new ChangeVariablesRequest(Remove: context.Get(names)))
        );
        command.Aliases.Add("remove");
        return command;
    }

    private static Command CreateImport(SharedArguments shared)
    {
        var file = new Argument<string>("FILE")
        {
            Description = "A file in the format of .env; - reads standard input",
        };
        return CreateChange(
            shared,
            "import",
            "Store the variables of a file, and deploy the stack with them",
            file,
            async (context, ct) =>
            {
                var path = context.Get(file);
                var text = await InputFile.ReadTextAsync(context, path, ct);
                var import = DotenvImport.Parse(path, text);
                if (import.Problems is [_, ..])
                    throw new CliException(ExitCode.Validation, $"Cannot import {path}. Nothing was changed.")
                    {
                        Details = [.. import.Problems],
                    };

                if (import.LocalNames is [_, ..])
                    context.Printer.WriteNote($"These stay on this machine: {string.Join(", ", import.LocalNames)}");
                return new(import.Variables);
            }
        );
    }

    private static async Task<string> ReadValueAsync(CommandContext context, string name, CancellationToken ct)
    {
        var value = context.Environment.InIsTerminal
            ? await MissingArgumentPrompt.ReadSecretAsync(context, $"Value of {name}: ", "NAME=VALUE", ct)
            : (await InputFile.ReadTextAsync(context, file: null, ct)).TrimEnd('\r', '\n');
        return value != ""
            ? value
            : throw CliException.CreateUsageError("No value was given.", "To store an empty value, write NAME=.");
    }

    private static Command CreateChange(
        SharedArguments shared,
        string name,
        string description,
        Argument argument,
        Func<CommandContext, CancellationToken, Task<ChangeVariablesRequest>> read
    )
    {
        var previews = CreatePreviewsOption();
        return new Command(name, description)
            .With(argument, shared.Common.Project.Name, previews, shared.Common.Accept, shared.Common.Yes)
            .WithChangeOptions(shared)
            .WithAction(shared, async (context, ct) =>
            {
                var target = await ProjectCommands.BeginAsync(context, $"env {name} -p STACK", ct);
                var request = await read(context, ct) with { ForPreviews = context.Get(previews) };
                var change = StackApi.ChangeVariables.Bind(target.Stack, request);
                if (!context.IsDryRun && !context.Get(context.Common.Yes))
                {
                    var preview = await context.Api.CallAsync(context.WithAnswers(change).AsDryRun(), ct);
                    if (!await DeployCommand.ConfirmAsync(context, preview, target.Remembered?.Warnings, ct))
                        return ExitCode.Error;
                }

                var submitter = new ChangeSubmitter(context)
                {
                    KnownWarnings = target.Remembered?.Warnings,
                    UnchangedMessage = request.ForPreviews
                        ? $"The variables for the previews of {target.Stack} are saved. Each preview is deployed again."
                        : $"The variables of {target.Stack} are saved. No service was updated.",
                };
                return await submitter.RunAsync(change, ct);
            });
    }

    private static Option<bool> CreatePreviewsOption() =>
        new("--previews") { Description = "The variables that the previews of the stack get, instead of its own" };
}
