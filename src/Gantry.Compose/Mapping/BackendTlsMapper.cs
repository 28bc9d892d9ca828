using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Ingress;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>backend_tls</c> of a route.</summary>
internal static class BackendTlsMapper
{
    public const string Https = "https";

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<BackendTlsPolicy>> Table = new(
        "services.*.x-gantry.ingress[].backend_tls",
        new Dictionary<string, Action<ImmutableRecordBuilder<BackendTlsPolicy>, YamlValue>>
        {
            ["ca"] = static (d, v) => d.Value = d.Value with { Ca = v.ReadNonEmptyString() },
            ["server_name"] = static (d, v) => d.Value = d.Value with { ServerName = v.ReadNonEmptyString() },
            ["verify"] = static (d, v) => d.Value = d.Value with { SkipsVerification = v.ReadBool() is false },
        }
    );

    public static BackendTlsPolicy Read(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<BackendTlsPolicy>(new BackendTlsPolicy());
        Table.Read(value, builder);
        if (builder.Value is { Ca: not null, SkipsVerification: true })
            value.ReportError("conflict", $"{value.Path} has both ca and `verify: false`.", "Remove one of them.");
        return builder.Value;
    }

    /// <summary>Checks the policy against the route's protocol, and replaces the path of its CA by the certificates.</summary>
    public static IngressRoute Complete(YamlValue item, IngressRoute route, Bundle bundle)
    {
        // Most containers have a certificate that nobody trusts, so every request would fail with a default.
        var isHttps = item.Node is YamlNode.Mapping mapping && mapping["protocol"] is YamlNode.Scalar { Text: Https };
        if (isHttps && route.BackendTls is null)
            item.ReportError(
                "bad_tls",
                $"{item.Path} has `protocol: https`, but does not say how to verify the container's certificate.",
                "Add `backend_tls: {ca: FILE}`, or `backend_tls: {verify: false}` to accept any certificate."
            );
        if (!isHttps && route.BackendTls is not null)
            item.ReportError("no_effect", $"{item.Path} has backend_tls without HTTPS.", "Add `protocol: https`.");
        if (route.BackendTls is not { Ca: { } ca } tls)
            return route;

        var certificates = ExtractCertificates(IsPath(ca) ? bundle.Find(ca)?.Content : ca);
        if (certificates.Length == 0)
            item.ReportError(
                "bad_tls",
                $"{item.Path}.backend_tls.ca has no valid certificate.",
                "Name a file in PEM format, relative to the project folder."
            );
        return route with { BackendTls = tls with { Ca = certificates } };
    }

    /// <summary>Whether the value of <c>ca</c> names a file. Otherwise it is the text of one.</summary>
    public static bool IsPath(string ca) => ca.Length > 0 && !ca.Contains("-----BEGIN", StringComparison.Ordinal);

    // Viewers can read the route, and the file may also have a private key.
    private static string ExtractCertificates(string? pem)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(pem);
            return certificates.ExportCertificatePems();
        }
        catch (CryptographicException)
        {
            return "";
        }
    }
}
