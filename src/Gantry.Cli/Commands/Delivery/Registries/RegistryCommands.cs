using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Delivery.Registries;

/// <summary><c>gantry registry …</c></summary>
internal static class RegistryCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("registry", "Manage logins for private registries").With(
            CreateLogin(shared),
            CreateLs(shared),
            CreateRm(shared)
        );

    private static Command CreateLogin(SharedArguments shared)
    {
        var command = new Command(
            "login",
            "Log in to a registry and store the login, encrypted, for the whole cluster"
        );
        var host = command.AddArgument("HOST", "Registry as HOST[:PORT], for example ghcr.io");
        var username = command.AddText("--username", "NAME", "Username", "-u");
        var passwordStdin = command.AddFlag("--password-stdin", "Read the password from standard input");
        var labels = command.Declare(LabelOption.CreateReplacing("login"));
        return command
            .With(shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var name = context.Get(username)
                    ?? await MissingArgumentPrompt.ReadTextAsync(context, "Username: ", "--username NAME", ct);
                var password = await MissingArgumentPrompt.ReadOrAskSecretAsync(
                    context,
                    context.Get(passwordStdin),
                    "Password: ",
                    "--password-stdin",
                    ct
                );
                if (string.IsNullOrEmpty(password))
                    throw CliException.CreateUsageError("The password is empty.");
                var item = await context.ChangeAsync(
                    RegistryLoginApi.Put.Bind(
                        context.Get(host),
                        new RegistryLoginRequest(name, password) { Labels = LabelOption.Parse(context.GetAll(labels)) }
                    ),
                    ct
                );
                context.Printer.WriteLine(
                    context.IsDryRun
                        ? $"Would log in to {item.Host} as {item.Username}; the login was not checked."
                        : $"Logged in to {item.Host} as {item.Username}."
                );
                return ExitCode.Ok;
            });
    }

    private static Command CreateLs(SharedArguments shared)
    {
        return SharedArguments
            .CreateListCommand("List the registries for which a login is stored")
            .WithListOptions(shared, canWatch: true, canTruncate: false)
            .WithAction(shared, (context, ct) =>
                context.ListAsync(RegistryLoginApi.List, RegistryTableDefinition.Create, ct)
            );
    }

    private static Command CreateRm(SharedArguments shared)
    {
        var hosts = SharedArguments.ToVariadic(
            shared.CreateNameArgument(
                "HOST",
                "Registry as HOST[:PORT], or STACK@HOST for the login of one stack",
                new CompletionSource(RegistryLoginApi.List, "host")
            )
        );
        var command = new Command("rm", "Remove the stored logins for one or more registries").With(
            hosts,
            shared.Common.DryRun
        );
        command.Aliases.Add("logout");
        return command.WithAction(shared, (context, ct) =>
            PerObjectCommandRunner.ChangeEachAsync(
                context,
                RegistryLoginApi.Remove,
                context.Get(hosts),
                host => $"Would remove the login for {host}.",
                ct
            )
        );
    }
}
