using System.CommandLine;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;
using Gantry.Model.Certificates;
using Gantry.Store.Etcd;

namespace Gantry.Commands;

/// <summary>The options of a manager for a store in an etcd that the user runs.</summary>
internal sealed class EtcdOptions
{
    private readonly Option<string?> _endpoints = TextOption.Create(
        "--etcd-endpoints",
        "Keep the store in an etcd cluster that you run, instead of SQLite: its client URLs, separated by commas",
        "URLS"
    );
    private readonly Option<string?> _prefix = TextOption.Create(
        "--etcd-prefix",
        "Prefix of the keys in etcd; each cluster needs its own (default /gantry)",
        "PREFIX"
    );
    private readonly Option<string?> _authority = TextOption.Create(
        "--etcd-ca",
        "PEM file with the CA of etcd (default: the CAs that this machine trusts)",
        "FILE"
    );
    private readonly Option<string?> _certificate = TextOption.Create(
        "--etcd-cert",
        "PEM file with the client certificate for etcd",
        "FILE"
    );
    private readonly Option<string?> _key = TextOption.Create(
        "--etcd-key",
        "PEM file with the private key of --etcd-cert",
        "FILE"
    );

    public Option<string?>[] All => [_endpoints, _prefix, _authority, _certificate, _key];

    /// <returns>Null if no endpoints are given.</returns>
    /// <exception cref="CliException">An option is invalid.</exception>
    public EtcdSettings? Read(LayeredConfiguration configuration)
    {
        if (configuration.FindValue(_endpoints) is not { } endpoints)
            return Array.Find(All, option => configuration.FindValue(option) is not null) is { } unused
                ? throw CliException.CreateUsageError($"{unused.Name} is only used with --etcd-endpoints.")
                : null;

        var (authority, certificate, key) = (
            configuration.FindValue(_authority),
            configuration.FindValue(_certificate),
            configuration.FindValue(_key)
        );
        if ((certificate is null) != (key is null))
            throw CliException.CreateUsageError("--etcd-cert and --etcd-key must be set together.");
        var needsTls = (authority ?? certificate) is not null;
        var settings = new EtcdSettings(
            [.. endpoints.Split(',', StringSplitOptions.TrimEntries).Select(text => ParseEndpoint(text, needsTls))],
            configuration.GetValue(_prefix, "/gantry").TrimEnd('/')
        )
        {
            CreateTlsOptions = () => CreateTlsOptions(authority, certificate, key),
        };
        CheckFiles(settings);
        return settings;
    }

    // Whoever can write to the store can run anything on every node.
    private static Uri ParseEndpoint(string text, bool needsTls) =>
        Uri.TryCreate(text, UriKind.Absolute, out var uri)
        && (uri.Scheme == "https" || (uri is { Scheme: "http", IsLoopback: true } && !needsTls))
            ? uri
            : throw CliException.CreateUsageError(
                $"--etcd-endpoints: '{text}' is not an HTTPS URL.",
                "Use https://HOST:2379. Plain HTTP is only accepted on the loopback address, and without certificates."
            );

    private static void CheckFiles(EtcdSettings settings)
    {
        try
        {
            _ = settings.CreateTlsOptions();
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw CliException.CreateUsageError(
                $"Cannot read the certificates for etcd: {ex.Message}",
                "Check --etcd-ca, --etcd-cert and --etcd-key."
            );
        }
    }

    private static SslClientAuthenticationOptions CreateTlsOptions(
        string? authority,
        string? certificate,
        string? key
    ) =>
        new()
        {
            CertificateChainPolicy = authority is null
                ? null
                : ClusterCertificateValidator.CreatePolicy(ReadCertificates(authority)),
            ClientCertificateContext = certificate is null
                ? null
                : SslStreamCertificateContext.Create(
                    ReadKeyPair(certificate, key),
                    ReadCertificates(certificate),
                    offline: true
                ),
        };

    private static X509Certificate2 ReadKeyPair(string certificate, string? key)
    {
        try
        {
            return X509Certificate2.CreateFromPemFile(certificate, key);
        }
        catch (ArgumentException ex)
        {
            throw new CryptographicException($"The key in {key} does not belong to {certificate}.", ex);
        }
    }

    private static X509Certificate2Collection ReadCertificates(string file)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPemFile(file);
        return certificates;
    }
}
