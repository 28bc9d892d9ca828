using System.CommandLine;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Users;

namespace Gantry.Cli.Commands.Access.Users;

/// <summary><c>gantry login</c>, <c>gantry logout</c> and <c>gantry ui</c></summary>
internal static class LoginCommands
{
    public static Command CreateLogin(SharedArguments shared)
    {
        var command = new Command("login", "Log in to a cluster and make it the current context");
        var address = command.Declare(
            new Argument<string?>("ADDRESS")
            {
                Description = "Server address: HOST[:PORT] (default: the server of the current context)",
                Arity = ArgumentArity.ZeroOrOne,
            }
        );
        var user = command.AddText("--username", "NAME", "Username", "-u");
        var passwordStdin = command.AddFlag(
            "--password-stdin",
            "Read the password from standard input, and a one-time password from its second line"
        );
        var sso = command.AddFlag(
            "--sso",
            "Log in through the cluster's identity provider, with a browser on any machine"
        );
        var fingerprint = command.AddText(
            "--ca-fingerprint",
            "HEX",
            "SHA-256 fingerprint of the cluster's CA certificate, to trust a new server or a new CA without a prompt"
        );
        return command.WithAction(shared, async (commandContext, ct) =>
        {
            if (commandContext.Get(sso) && (commandContext.IsGiven(user) || commandContext.IsGiven(passwordStdin)))
                throw CliException.CreateUsageError("--sso cannot be used with --username or --password-stdin.");
            var file = CliContextFile.FromEnvironment(commandContext.Environment.Variable);
            var target = commandContext.Get(address) is { } text
                ? ApiClientConfigurationResolver.Resolve(
                    text.Contains("://") ? text : $"https://{text}",
                    context: null,
                    commandContext.Environment.Variable
                )
                : commandContext.Target;
            if (target.Addresses[0] is not ApiAddress.Https server)
                throw CliException.CreateUsageError(
                    $"No login is needed at {target.Addresses[0]}: everyone with access to this socket is an administrator.",
                    "To log in to another server: gantry login https://HOST"
                );

            // A fingerprint also replaces the saved CA, which is of no use after two rotations.
            var authority = (commandContext.IsGiven(fingerprint) ? null : target.CertificateAuthority)
                ?? await EstablishTrustAsync(commandContext, server, commandContext.Get(fingerprint), ct);
            var api = new ApiClient(new ApiClientConfiguration([server], Token: null, authority), commandContext.Time);
            var created = commandContext.Get(sso)
                ? await LogInWithBrowserAsync(commandContext, api, ct)
                : await LogInWithPasswordAsync(
                    commandContext,
                    api,
                    commandContext.Get(user),
                    commandContext.Get(passwordStdin),
                    ct
                );
            var saved = file.Update(contexts =>
            {
                var known = contexts.Contexts.FirstOrDefault(c => c.Addresses.Concat(c.Managers).Contains($"{server}"));
                var context = (known ?? new CliContextFileEntry(server.Host, [$"{server}"])) with
                {
                    Token = created.Text,
                    CertificateAuthority = authority,
                };
                return contexts.With(context) with { Current = context.Name };
            });
            commandContext.Printer.WriteLine(
                $"Logged in to {server} as {created.Credential.User}. Current context is now {saved.Current}."
            );
            if (target.IsTokenFromEnvironment)
                commandContext.Printer.WriteWarning(
                    "GANTRY_TOKEN is set, and commands use that token instead of this login."
                );
            return ExitCode.Ok;
        });
    }

    public static Command CreateLogout(SharedArguments shared) =>
        new Command(
            "logout",
            "Log out of the server: revoke the login token, and delete it from this machine"
        ).WithAction(shared, async (context, ct) =>
        {
            var target = context.Target;
            if (target.Token is not { } token)
                throw CliException.CreateUsageError($"You are not logged in to {target}.");
            await context.Api.SendAsync(LoginApi.LogOut, ct);
            var isAdminToken = !EncodedCredential.TryParse(token, out _);
            var file = CliContextFile.FromEnvironment(context.Environment.Variable);
            file.Update(contexts =>
                contexts with
                {
                    Contexts = [.. contexts.Contexts.Select(c => c.Token == token ? c with { Token = null } : c)],
                }
            );
            context.Printer.WriteLine(
                isAdminToken
                    ? $"Deleted the admin token of {target} from this machine. It stays valid until 'gantry token revoke admin'."
                    : $"Logged out of {target}."
            );
            return ExitCode.Ok;
        });

    public static Command CreateUi(SharedArguments shared) =>
        new Command(
            "ui",
            "Print the address of the web UI. If there are no users yet, the address includes a code for creating the first user"
        ).WithAction(shared, async (context, ct) =>
        {
            var found = await context.Api.CallAsync(LoginApi.GetWebUiAccess, ct);
            context.Printer.WriteLine(found.Code is null ? found.Address : $"{found.Address}#code={found.Code}");
            return ExitCode.Ok;
        });

    private static async Task<LoginResponse> LogInWithBrowserAsync(
        CommandContext context,
        ApiClient api,
        CancellationToken ct
    )
    {
        if (!(await api.CallAsync(LoginApi.GetMethods, ct)).Sso)
            throw CliException.CreateUsageError($"{api.Target} has no single sign-on.", "Log in without --sso.");
        var verifier = RandomNumberGenerator.GetHexString(64);
        context.Printer.WriteLine(
            $"Open {api.Target}/v1/login/sso?challenge={SsoTokenRequest.ComputeChallenge(verifier)}"
        );
        context.Printer.WriteRaw("Code: ");
        context.Printer.Flush();
        var request = new SsoTokenRequest(
            await context.Printer.ReadLineAsync(ct) ?? "",
            verifier,
            Environment.MachineName
        );
        return await api.CallAsync(LoginApi.RedeemSsoCode.Bind(request), ct);
    }

    private static async Task<LoginResponse> LogInWithPasswordAsync(
        CommandContext context,
        ApiClient api,
        string? user,
        bool fromInput,
        CancellationToken ct
    )
    {
        user ??= await MissingArgumentPrompt.ReadTextAsync(context, "Username: ", "--username NAME", ct);
        var password = await MissingArgumentPrompt.ReadOrAskSecretAsync(
            context,
            fromInput,
            "Password: ",
            "--password-stdin",
            ct
        );
        var request = new LoginRequest(user, password, Name: Environment.MachineName);
        try
        {
            return await SendAsync(request);
        }
        catch (CliException ex) when (ex.Code == LoginRequest.OtpRequired)
        {
            return await SendAsync(request with { Otp = await TotpCommands.ReadOtpAsync(context, fromInput, ct) });
        }

        Task<LoginResponse> SendAsync(LoginRequest body) => api.CallAsync(LoginApi.LogIn.Bind(body), ct);
    }

    /// <summary>Returns the SHA-256 fingerprint of a PEM certificate, as <c>gantry ca inspect</c> shows it.</summary>
    public static string GetFingerprint(string authority)
    {
        using var certificate = X509Certificate2.CreateFromPem(authority);
        return StableHash.ComputeSha256Hex(certificate.RawData);
    }

    /// <summary>Returns the CA of a server as PEM, if it has the expected fingerprint. Without one, it asks the user.</summary>
    /// <exception cref="CliException">The server cannot be reached, or has another CA.</exception>
    public static async Task<string> EstablishTrustAsync(
        CommandContext context,
        ApiAddress.Https server,
        string? expected,
        CancellationToken ct
    )
    {
        var authority = await new ServerConnector(
            new ApiClientConfiguration([server]),
            context.Time
        ).ReadAuthorityAsync(server, ct);
        var found = GetFingerprint(authority);
        if (expected is not null)
        {
            return string.Equals(
                expected.Replace(":", "", StringComparison.Ordinal),
                found,
                StringComparison.OrdinalIgnoreCase
            )
                ? authority
                : throw new CliException(
                    ExitCode.Unreachable,
                    $"The CA of {server} does not match --ca-fingerprint: its fingerprint is {found}.",
                    "Run 'gantry ca inspect' on the server to see the correct fingerprint."
                );
        }

        context.Printer.WriteLine(
            $"This machine does not trust {server} yet. The CA of its cluster has this fingerprint:"
        );
        context.Printer.WriteLine($"  {found}");
        var answer = await MissingArgumentPrompt.ReadTextAsync(
            context,
            "Does it match the fingerprint that 'gantry ca inspect' shows on the server? [y/N] ",
            "--ca-fingerprint HEX",
            ct
        );
        return answer.Trim().ToLowerInvariant() is "y" or "yes"
            ? authority
            : throw new CliException(ExitCode.Unreachable, "Not logged in.", "Nothing was sent.");
    }
}
