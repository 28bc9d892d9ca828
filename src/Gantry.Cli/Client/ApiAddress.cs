using Gantry.Cli.Output;
using Gantry.Model.Networks;

namespace Gantry.Cli.Client;

/// <summary>Address of a server: a unix socket or HTTPS.</summary>
internal abstract record ApiAddress
{
    public const string DefaultSocketPath = "/run/gantry/gantry.sock";

    private const string UnixScheme = "unix://";
    private const int DefaultPort = 4000;

    private ApiAddress() { }

    /// <exception cref="CliException">The text has neither form; plain HTTP is rejected by name.</exception>
    public static ApiAddress Parse(string text)
    {
        if (text.StartsWith(UnixScheme, StringComparison.Ordinal) && text.Length > UnixScheme.Length)
            return new UnixSocketAddress(text[UnixScheme.Length..]);
        if (!Uri.TryCreate(text, UriKind.Absolute, out var uri) || uri.Host.Length == 0)
            throw CliException.CreateUsageError(
                $"'{text}' is not a valid server address.",
                "Use unix:///PATH or https://HOST[:PORT]."
            );
        if (uri.Scheme != Uri.UriSchemeHttps)
            throw CliException.CreateUsageError(
                $"'{text}': unsupported scheme. Use unix:// or https://; tokens are never sent unencrypted."
            );
        if (uri.PathAndQuery != "/" || uri.UserInfo.Length > 0 || uri.Fragment.Length > 0)
        {
            // Do not print the text: the invalid part may be a token.
            throw CliException.CreateUsageError(
                $"The server address for {uri.Host} must only contain a host and a port.",
                "Use https://HOST[:PORT]. Store the token in a context (gantry context add) or in GANTRY_TOKEN, not in the address."
            );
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
