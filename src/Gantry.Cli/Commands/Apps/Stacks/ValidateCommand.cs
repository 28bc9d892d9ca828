using System.CommandLine;
using Gantry.Cli.Output;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary><c>gantry validate</c>: checks compose files as a deploy would, but offline.</summary>
internal static class ValidateCommand
{
    public static Command Create(SharedArguments shared)
    {
        var stack = SharedArguments.ToOptional(
            shared.CreateStackArgument(),
            "Stack name (default: `name:` in the compose file, or the directory name)"
        );
        var files = new StackFileOptions(shared.Common.Project);
        var strict = new Option<bool>("--strict") { Description = "Treat warnings as errors" };
        var command = new Command("validate", "Check compose files for errors. Works without a server");
        var output = new Option<string?>("--output", "-o")
        {
            Description = "Output format: text, or json with the fields valid, stack and problems",
            HelpName = "FORM",
            CompletionSources = { "text", "json" },
        };
        return files
            .AddTo(command)
            .With(stack, strict, output, shared.Common.Silent)
            .WithAction(shared, (context, ct) =>
            {
                context.RejectQuietWithOutput(output);
                var isJson = context.Get(output) switch
                {
                    null or "text" => false,
                    "json" => true,
                    var other => throw CliException.CreateUsageError($"-o {other}: must be text or json."),
                };
                return new OfflineComposeReader(context, files, context.Get(stack)).ValidateAsync(
                    context.Get(strict),
                    isJson,
                    ct
                );
            });
    }
}
