using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.Model.Networks;
using Gantry.Output;

namespace Gantry.Client;

/// <summary>Address of a server: a unix socket or HTTPS.</summary>
internal abstract record ApiAddress
{
    public const string DefaultSocketPath = "/run/gantry/gantry.sock";

    private const string UnixScheme = "unix://";
    private const int DefaultPort = 4000;

    private ApiAddress()
    {
    }

    /// <exception cref="CliException">The text has neither form; plain HTTP is rejected by name.</exception>
    public static ApiAddress Parse(string text)
    {
        if (text.StartsWith(UnixScheme, StringComparison.Ordinal) && text.Length > UnixScheme.Length)
            return new UnixSocketAddress(text[UnixScheme.Length..]);
        if (!Uri.TryCreate(text, UriKind.Absolute, out var uri) || uri.Host.Length == 0)
            throw CliException.Usage($"'{text}' is not a valid server address.", "Use unix:///PATH or https://HOST[:PORT].");
        if (uri.Scheme != Uri.UriSchemeHttps)
            throw CliException.Usage($"'{text}': unsupported scheme. Use unix:// or https://; tokens are never sent unencrypted.");
        if (uri.PathAndQuery != "/" || uri.UserInfo.Length > 0 || uri.Fragment.Length > 0)
        {
            // Do not print the text: the invalid part may be a token.
            throw CliException.Usage(
                $"The server address for {uri.Host} must only contain a host and a port.",
                "Use https://HOST[:PORT]. Store the token in a context (gantry context add) or in GANTRY_TOKEN, not in the address.");
        }

        var hasPort = text.AsSpan(Uri.UriSchemeHttps.Length + 3).TrimEnd('/').EndsWith($":{uri.Port}");
        return new Https(uri.IdnHost, hasPort ? uri.Port : DefaultPort);
    }

    internal sealed record UnixSocketAddress(string Path) : ApiAddress
    {
        public override string ToString() => UnixScheme + Path;
    }

    internal sealed record Https(string Host, int Port) : ApiAddress
    {
        public string Authority => NetworkSubnetCalculator.JoinHostPort(Host, Port);

        public override string ToString() => $"https://{Authority}";
    }
}

/// <summary>The server that a command connects to, with its credentials.</summary>
/// <param name="Addresses">Tried in this order until one answers.</param>
/// <param name="CertificateAuthority">PEM. If given, the only trusted root; null trusts the machine's roots.</param>
internal sealed record ApiClientConfiguration(IReadOnlyList<ApiAddress> Addresses, string? Token = null, string? CertificateAuthority = null)
{
    /// <summary>The token is that of <c>GANTRY_TOKEN</c>. It is also sent over a unix socket, where the client would otherwise be an administrator.</summary>
    public bool IsTokenFromEnvironment { get; init; }

    /// <summary>Saves the CA that replaces <see cref="CertificateAuthority"/>, PEM. Null if users manage the CA elsewhere.</summary>
    public Action<string>? KeepAuthority { get; init; }

    public override string ToString() => string.Join(", ", Addresses);
}

/// <param name="Path">Absolute and already escaped, including the query.</param>
internal sealed record ApiRequest(string Method, string Path, byte[]? Body = null)
{
    /// <summary>Additional headers; null for none.</summary>
    public IReadOnlyList<(string Name, string Value)>? Headers { get; init; }

    /// <summary>The call changes nothing and can be retried safely.</summary>
    public bool OnlyReads => Method == "GET" || Path.Contains("dryRun=true", StringComparison.Ordinal);

    public static ApiRequest Get(string path) => new("GET", path);

    public static ApiRequest Post(string path) => new("POST", path, []);

    public static ApiRequest Post<T>(string path, T body, JsonTypeInfo<T> type) =>
        new("POST", path, JsonSerializer.SerializeToUtf8Bytes(body, type));

    public static ApiRequest Put<T>(string path, T body, JsonTypeInfo<T> type) =>
        new("PUT", path, JsonSerializer.SerializeToUtf8Bytes(body, type));

    public static ApiRequest Delete(string path) => new("DELETE", path);

    /// <summary>Returns a PUT that fails if the object exists already or, for false, if it does not exist yet.</summary>
    public ApiRequest Expect(bool isNew) => this with { Headers = [.. Headers ?? [], (isNew ? "If-None-Match" : "If-Match", "*")] };
}
