using System.CommandLine;
using System.Security.Cryptography;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;
using Gantry.Manager.Crypto;
using Gantry.Nodes.Settings;

namespace Gantry.Commands;

/// <summary>The options of a manager for its own certificate and its first administrator.</summary>
internal sealed class AccessOptions
{
    private const int MinTokenLength = 32;

    private readonly Option<string?> _certificate = TextOption.Create(
        "--tls-cert",
        "PEM file with your own certificate and its chain for the API and the web UI. It is reloaded when it changes",
        "FILE"
    );
    private readonly Option<string?> _key = TextOption.Create(
        "--tls-key",
        "PEM file with the private key of --tls-cert",
        "FILE"
    );
    private readonly Option<string?> _user = TextOption.Create(
        "--admin-user",
        "Create this administrator if the cluster has no user yet",
        "NAME"
    );
    private readonly Option<string?> _password = TextOption.Create(
        "--admin-password-file",
        "File with the password of --admin-user (default: $GANTRY_ADMIN_PASSWORD)",
        "FILE"
    );
    private readonly Option<string?> _token = TextOption.Create(
        "--admin-token-file",
        "File with the first API token of a new cluster, at least 32 characters (default: $GANTRY_ADMIN_TOKEN, or a random one)",
        "FILE"
    );

    public Option<string?>[] ForTls => [_certificate, _key];

    /// <summary>Only the server that founds a cluster uses these.</summary>
    public Option<string?>[] ForAdministrator => [_user, _password, _token];

    /// <summary>Adds the certificate, and its names to those that the server answers to.</summary>
    /// <exception cref="CliException">An option is invalid.</exception>
    public ServerSettings AddCertificate(LayeredConfiguration configuration, ServerSettings settings)
    {
        if (ReadCertificate(configuration) is not { } certificate)
            return settings;
        List<string> names = [.. settings.TlsSans.Union(certificate.Names)];
        return names.Exists(name => certificate.Covers(name) && !settings.IsAdvertised(name))
            ? settings with
            {
                Certificate = certificate,
                TlsSans = names,
            }
            : throw CliException.CreateUsageError(
                "--tls-cert would never be used: it needs a DNS name other than that of --advertise, where nodes expect the cluster CA.",
                "Advertise another name or an IP address. For a wildcard certificate, add the name with --tls-san."
            );
    }

    /// <exception cref="CliException">An option is invalid.</exception>
    public FirstAdministrator ReadAdministrator(LayeredConfiguration configuration)
    {
        var (user, password) = (configuration.FindValue(_user), ReadSecret(configuration, _password));
        if ((user is null) != (password is null))
            throw CliException.CreateUsageError(
                "--admin-user and its password must be set together.",
                "Use --admin-password-file or GANTRY_ADMIN_PASSWORD."
            );
        var token = ReadSecret(configuration, _token);
        return token is null || (token.Length >= MinTokenLength && token.All(c => c is > ' ' and <= '~'))
            ? new FirstAdministrator(user, password, token)
            : throw CliException.CreateUsageError(
                $"The admin token must have at least {MinTokenLength} printable ASCII characters, and no spaces.",
                "Create one with: openssl rand -hex 32"
            );
    }

    // There is no option for the value itself, because every user of the machine can read a command line.
    private static string? ReadSecret(LayeredConfiguration configuration, Option<string?> file) =>
        configuration.FindValue(file) is { } path
            ? ServerOptionsParser.ReadFirstLine(file.Name, path)
            : configuration.GetVariable(LayeredConfiguration.GetVariableName(file)[..^"_FILE".Length]);

    private CertificateFiles? ReadCertificate(LayeredConfiguration configuration)
    {
        try
        {
            return (configuration.FindValue(_certificate), configuration.FindValue(_key)) switch
            {
                (null, null) => null,
                ({ } certificate, { } key) => new CertificateFiles(
                    Path.GetFullPath(certificate),
                    Path.GetFullPath(key)
                ),
                _ => throw CliException.CreateUsageError("--tls-cert and --tls-key must be set together."),
            };
        }
        catch (CryptographicException ex)
        {
            throw CliException.CreateUsageError(
                $"Cannot load --tls-cert and --tls-key: {ex.Message}",
                "Both must be PEM files, and the key must not be encrypted."
            );
        }
    }
}
