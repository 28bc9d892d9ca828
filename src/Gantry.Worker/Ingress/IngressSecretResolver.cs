using System.Text;
using Gantry.Model.Ingress;
using Gantry.Model.Secrets;
using Gantry.Wire;

namespace Gantry.Worker.Ingress;

/// <summary>
/// Adds private keys and passwords, which the manager sends only on request, to a configuration. They stay in memory.
/// </summary>
internal sealed class IngressSecretResolver(Func<SecretKind, string, int, CancellationToken, Task<SecretValue?>> fetch)
{
    private Dictionary<(SecretKind Kind, string Name, int Version, string? Fingerprint), string> _known = [];

    /// <returns>The configuration, and why something is missing in it; null when it is complete.</returns>
    public async Task<(IngressConfig Config, string? Missing)> CompleteAsync(IngressConfig config, CancellationToken ct)
    {
        var (before, missing) = (_known, (string?)null);
        _known = [];
        var certificates = new List<IngressCertificate>();
        foreach (var certificate in config.Certificates)
            certificates.Add(
                certificate with
                {
                    Pem = await ResolveValue(
                        SecretKind.Certificate,
                        certificate.Name,
                        certificate.Version,
                        certificate.Fingerprint
                    ),
                }
            );
        var passwords = new List<IngressBasicAuthSecret>();
        foreach (var secret in config.Passwords)
            passwords.Add(
                secret with
                {
                    Text = await ResolveValue(SecretKind.Secret, secret.Secret, secret.Version, secret.Fingerprint),
                }
            );
        return (config with { Certificates = certificates, Passwords = passwords }, missing);

        async Task<string?> ResolveValue(SecretKind kind, string name, int version, string? fingerprint)
        {
            if (!before.TryGetValue((kind, name, version, fingerprint), out var text))
            {
                try
                {
                    text = await fetch(kind, name, version, ct) is { } value
                        ? Encoding.UTF8.GetString(value.Bytes)
                        : null;
                }
                catch (Exception ex) when (ex is not OperationCanceledException || !ct.IsCancellationRequested)
                {
                    // The manager is unreachable, its secrets are locked, or there is a newer version by now.
                    missing = $"Could not get the {SecretKindNames.Format(kind)} {name}: {ex.Message}";
                }
            }

            if (text is not null)
                _known[(kind, name, version, fingerprint)] = text;
            return text;
        }
    }
}
