using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Secrets;

/// <summary><c>gantry unlock</c></summary>
internal static class UnlockCommand
{
    public static Command Create(SharedArguments parts)
    {
        var stdin = new Option<bool>("--passphrase-stdin") { Description = "Read the passphrase from standard input" };
        var remove = new Option<bool>("--remove-passphrase") { Description = "Also remove the passphrase, so that the server can start without it" };
        return new Command("unlock", "Unlock the secrets after the server was started without their passphrase").With(stdin, remove, parts.Common.DryRun)
            .WithAction(parts, async (session, ct) =>
            {
                var passphrase = session.Get(stdin)
                    ? await session.Printer.ReadLineAsync(ct) ?? ""
                    : await MissingArgumentPrompt.ReadSecretAsync(session, "Passphrase: ", "--passphrase-stdin", ct);
                var state = await session.Api.CallAsync(
                    ApiRequest.Post(session.BuildChangePath("unlock"), new UnlockSecretsRequest(passphrase, session.Get(remove)), ApiJsonContext.Default.UnlockSecretsRequest), ApiJsonContext.Default.SecretsLockStatus, ct);
                session.Printer.WriteLine(session.IsDryRun
                    ? "The passphrase is correct."
                    : state.HasPassphrase ? "The secrets are unlocked until the server restarts." : "The secrets are unlocked, and not protected by a passphrase.");
                return ExitCode.Ok;
            });
    }
}
