namespace Gantry.Cli.Client;

/// <summary>The server that a command connects to, with its credentials.</summary>
/// <param name="Addresses">The server's addresses, tried in this order until one answers.</param>
/// <param name="CertificateAuthority">
/// The CA certificate, in PEM format. If given, the only trusted root; null trusts the machine's roots.
/// </param>
internal sealed record ApiClientConfiguration(
    IReadOnlyList<ApiAddress> Addresses,
    string? Token = null,
    string? CertificateAuthority = null
)
{
    /// <summary>
    /// Whether the token comes from <c>GANTRY_TOKEN</c>. It is also sent over a unix socket, where the client would
    /// otherwise be an administrator.
    /// </summary>
    public bool IsTokenFromEnvironment { get; init; }

    /// <summary>
    /// Saves the CA that replaces <see cref="CertificateAuthority"/>, PEM. Null if users manage the CA elsewhere.
    /// </summary>
    public Action<string>? KeepAuthority { get; init; }

    /// <summary>Renews <see cref="Token"/>. Null unless that is the token of a CI job which can get new ones.</summary>
    public JobTokenSource? JobTokens { get; init; }

    /// <summary>Finds the CA if none is given. Null if the token cannot do that.</summary>
    public TokenTrust? Trust { get; init; }

    /// <summary>The addresses of further managers, which the cluster has reported.</summary>
    public IReadOnlyList<ApiAddress> Managers { get; init; } = [];

    /// <summary>Saves a new list of <see cref="Managers"/>. Null if only <see cref="Addresses"/> may be used.</summary>
    public Action<IReadOnlyList<ApiAddress>>? SaveManagers { get; init; }

    /// <summary>The context that it comes from; null if it comes from an address.</summary>
    public string? ContextName { get; init; }

    /// <summary>Whether an option or a variable has chosen it, and not the current context or the default.</summary>
    public bool IsExplicit { get; init; }

    public string GetDisplayName() =>
        ContextName ?? (Addresses[0] is ApiAddress.UnixSocketAddress ? "this machine" : $"{Addresses[0]}");

    public override string ToString() => string.Join(", ", Addresses);
}
