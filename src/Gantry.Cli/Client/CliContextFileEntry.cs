namespace Gantry.Cli.Client;

/// <summary>A named server in the context file, with its credentials.</summary>
/// <param name="Addresses">The server's addresses as the user typed them, tried in this order.</param>
/// <param name="CertificateAuthority">The CA certificate, in PEM format.</param>
internal sealed record CliContextFileEntry(
    string Name,
    IReadOnlyList<string> Addresses,
    string? Token = null,
    string? CertificateAuthority = null
)
{
    /// <summary>The addresses of further managers, which the cluster has reported.</summary>
    public IReadOnlyList<string> Managers { get; init; } = [];

    public ApiClientConfiguration ToTarget() =>
        new([.. Addresses.Select(ApiAddress.Parse)], Token, CertificateAuthority)
        {
            Managers = [.. Managers.Select(ApiAddress.Parse)],
        };

    // Omit the token: a record would print all its members.
    public override string ToString() => $"context {Name}";
}
