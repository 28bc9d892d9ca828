using System.CommandLine;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;

namespace Gantry.Cli;

/// <summary><c>gantry completion SHELL</c>: prints the completion script for a shell.</summary>
internal static class CompletionScriptCommand
{
    public static Command Create(SharedArguments shared)
    {
        var command = new Command(
            "completion",
            "Print the completion script for a shell, for example: source <(gantry completion bash)"
        );
        var shell = command.AddArgument("SHELL", "Shell: bash, zsh, fish or pwsh");
        shell.AcceptOnlyFromAmong("bash", "zsh", "fish", "pwsh");
        return command.WithAction(shared, (context, _) =>
        {
            context.Printer.WriteRaw(CompletionScripts.Read(context.Get(shell)));
            return Task.FromResult(ExitCode.Ok);
        });
    }
}
