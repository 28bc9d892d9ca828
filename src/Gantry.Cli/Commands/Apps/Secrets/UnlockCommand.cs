using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Secrets;

/// <summary><c>gantry unlock</c></summary>
internal static class UnlockCommand
{
    public static Command Create(SharedArguments shared)
    {
        var command = new Command("unlock", "Unlock the secrets after the server was started without their passphrase");
        var stdin = command.AddFlag("--passphrase-stdin", "Read the passphrase from standard input");
        var remove = command.AddFlag(
            "--remove-passphrase",
            "Also remove the passphrase, so that the server can start without it"
        );
        return command
            .With(shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var passphrase = await MissingArgumentPrompt.ReadOrAskSecretAsync(
                    context,
                    context.Get(stdin),
                    "Passphrase: ",
                    "--passphrase-stdin",
                    ct
                );
                var state = await context.ChangeAsync(
                    SecretApi.Unlock.Bind(new UnlockSecretsRequest(passphrase, context.Get(remove))),
                    ct
                );
                context.Printer.WriteLine(
                    context.IsDryRun ? "The passphrase is correct."
                    : state.HasPassphrase ? "The secrets are unlocked until the server restarts."
                    : "The secrets are unlocked, and not protected by a passphrase."
                );
                return ExitCode.Ok;
            });
    }
}
