using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Registries;

/// <summary><c>gantry registry …</c></summary>
internal static class RegistryCommands
{
    public static Command Create(SharedArguments parts) =>
        new Command("registry", "Manage logins for private registries").With(CreateLogin(parts), CreateLs(parts), CreateRm(parts));

    private static Command CreateLogin(SharedArguments parts)
    {
        var host = new Argument<string>("HOST") { Description = "Registry as HOST[:PORT], for example ghcr.io" };
        var username = new Option<string?>("--username", "-u") { Description = "Username", HelpName = "NAME" };
        var passwordStdin = new Option<bool>("--password-stdin") { Description = "Read the password from standard input" };
        return new Command("login", "Log in to a registry and store the login, encrypted, for the whole cluster").With(host, username, passwordStdin, parts.Common.DryRun)
            .WithAction(parts, async (session, ct) =>
            {
                var name = session.Get(username) ?? await MissingArgumentPrompt.ReadTextAsync(session, "Username: ", "--username NAME", ct);
                var password = session.Get(passwordStdin)
                    ? await session.Printer.ReadLineAsync(ct)
                    : await MissingArgumentPrompt.ReadSecretAsync(session, "Password: ", "--password-stdin", ct);
                if (string.IsNullOrEmpty(password))
                    throw CliException.CreateUsageError("The password is empty.");
                var item = await session.Api.CallAsync(
                    ApiRequest.Put(
                        session.BuildChangePath("registries", session.Get(host)),
                        new RegistryLoginRequest(name, password),
                        ApiJsonContext.Default.RegistryLoginRequest),
                    ApiJsonContext.Default.RegistryItem,
                    ct);
                session.Printer.WriteLine(session.IsDryRun
                    ? $"Would log in to {item.Host} as {item.Username}; the login was not checked."
                    : $"Logged in to {item.Host} as {item.Username}.");
                return ExitCode.Ok;
            });
    }

    private static Command CreateLs(SharedArguments parts)
    {
        return SharedArguments.CreateListCommand("List the registries for which a login is stored").WithListOptions(parts, canWatch: true, canTruncate: false).WithAction(parts, (session, ct) => session.ListAsync(
            ApiPathBuilder.Build("registries"),
            static () => new ListCommandDefinition<RegistryItem>(RegistryTableDefinition.Create(), ApiJsonContext.Default.ListResponseRegistryItem, ApiJsonContext.Default.WatchEventRegistryItem),
            ct));
    }

    private static Command CreateRm(SharedArguments parts)
    {
        var hosts = SharedArguments.ToVariadic(parts.CreateRegistryArgument());
        var command = new Command("rm", "Remove the stored logins for one or more registries").With(hosts, parts.Common.DryRun);
        command.Aliases.Add("logout");
        return command.WithAction(parts, (session, ct) => PerObjectCommandRunner.DeleteAsync(session, "registries", session.Get(hosts), host => $"Would remove the login for {host}.", ct));
    }
}
