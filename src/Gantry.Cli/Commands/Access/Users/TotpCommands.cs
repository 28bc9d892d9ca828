using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Access.Users;

/// <summary><c>gantry user totp enable</c> and <c>disable</c></summary>
internal static class TotpCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("totp", "Require a one-time password from an authenticator app for your own logins").With(
            CreateChange(shared, new Command("enable", "Turn one-time passwords on"), isOn: true),
            CreateChange(shared, new Command("disable", "Turn one-time passwords off"), isOn: false)
        );

    /// <param name="fromInput">Reads the next line of standard input, without a prompt.</param>
    public static async Task<string> ReadOtpAsync(CommandContext context, bool fromInput, CancellationToken ct) =>
        fromInput
            ? await context.Printer.ReadLineAsync(ct) ?? ""
            : await MissingArgumentPrompt.ReadTextAsync(context, "One-time password: ", "--password-stdin", ct);

    private static Command CreateChange(SharedArguments shared, Command command, bool isOn)
    {
        var passwordStdin = new Option<bool>("--password-stdin")
        {
            Description = "Read the password and the one-time password from standard input, one line each",
        };
        return command
            .With(passwordStdin)
            .WithAction(shared, async (context, ct) =>
            {
                var fromInput = context.Get(passwordStdin);
                var password = await MissingArgumentPrompt.ReadOrAskSecretAsync(
                    context,
                    fromInput,
                    "Password: ",
                    "--password-stdin",
                    ct
                );
                var secret = isOn ? TotpRequest.CreateSecret() : null;
                if (isOn)
                    context.Printer.WriteLine($"Add this key to your authenticator app: {secret}");
                context.Printer.Flush();
                var request = new TotpRequest(password, await ReadOtpAsync(context, fromInput, ct), secret);
                await context.Api.SendAsync(LoginApi.ChangeTotp.Bind(request), ct);
                context.Printer.WriteLine($"One-time passwords are {(isOn ? "on" : "off")}.");
                return ExitCode.Ok;
            });
    }
}
