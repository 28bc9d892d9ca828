using System.CommandLine;

namespace Gantry.Cli.Commands.Stacks;

/// <summary>
/// <c>gantry stack config</c>: prints the merged compose files with all names resolved;
/// offline.
/// </summary>
internal static class ComposeConfigCommand
{
    public static Command Create(SharedArguments parts)
    {
        var stack = SharedArguments.ToOptional(parts.CreateStackArgument(), "Stack name (default: `name:` in the compose file, or the directory name)");
        var files = new StackFileOptions();
        var options = new ComposeConfigOptions();
        var command = new Command("config", "Print the merged compose files with all variables resolved. Works without a server");
        return options.AddTo(files.AddTo(command)).With(stack, parts.Common.Silent)
            .WithAction(parts, (session, ct) => new ComposeConfigPrinter(session, options).RunAsync(new OfflineComposeReader(session, files, session.Get(stack)), ct));
    }
}
