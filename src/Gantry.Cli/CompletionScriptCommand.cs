using System.CommandLine;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;

namespace Gantry.Cli;

/// <summary><c>gantry completion SHELL</c>: prints the completion script for a shell.</summary>
internal static class CompletionScriptCommand
{
    public static Command Create(SharedArguments parts)
    {
        var shell = new Argument<string>("SHELL") { Description = "Shell: bash, zsh, fish or pwsh" };
        shell.AcceptOnlyFromAmong("bash", "zsh", "fish", "pwsh");
        return new Command("completion", "Print the completion script for a shell, for example: source <(gantry completion bash)").With(shell)
            .WithAction(parts, (session, _) =>
            {
                session.Printer.WriteRaw(CompletionScripts.Read(session.Get(shell)));
                return Task.FromResult(ExitCode.Ok);
            });
    }
}
