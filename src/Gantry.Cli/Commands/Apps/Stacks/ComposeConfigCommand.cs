using System.CommandLine;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary>
/// <c>gantry stack config</c>: prints the merged compose files with all names resolved;
/// offline.
/// </summary>
internal static class ComposeConfigCommand
{
    public static Command Create(SharedArguments shared)
    {
        var stack = SharedArguments.ToOptional(
            shared.CreateStackArgument(),
            "Stack name (default: `name:` in the compose file, or the directory name)"
        );
        var files = new StackFileOptions(shared.Common.Project);
        var options = new ComposeConfigOptions();
        var deployed = new Option<bool>("--deployed")
        {
            Description = "Print the stack as it runs in the cluster instead, also one from 'gantry service create'",
        };
        var command = new Command(
            "config",
            "Print the merged compose files with all variables resolved. Works without a server"
        );
        return options
            .AddTo(files.AddTo(command))
            .With(stack, deployed, shared.Common.Silent)
            .WithAction(shared, (context, ct) =>
                context.Get(deployed)
                    ? new ComposeConfigPrinter(context, options).PrintDeployedAsync(context.Get(stack), files, ct)
                    : new ComposeConfigPrinter(context, options).RunAsync(
                        new OfflineComposeReader(context, files, context.Get(stack)),
                        ct
                    )
            );
    }
}
