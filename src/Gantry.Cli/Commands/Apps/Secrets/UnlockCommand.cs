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
        var stdin = new Option<bool>("--passphrase-stdin") { Description = "Read the passphrase from standard input" };
        var remove = new Option<bool>("--remove-passphrase")
        {
            Description = "Also remove the passphrase, so that the server can start without it",
        };
        return new Command("unlock", "Unlock the secrets after the server was started without their passphrase")
            .With(stdin, remove, shared.Common.DryRun)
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
