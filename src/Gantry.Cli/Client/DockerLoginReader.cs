using System.Text;
using System.Text.Json;
using Gantry.Cli.Output;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Client;

/// <summary>
/// Reads docker's registry logins on this machine, from <c>config.json</c> and its credential helpers, only for the
/// requested hosts. Problems are only warnings, because the image may already be there or be public.
/// </summary>
internal sealed class DockerLoginReader(CliEnvironment environment)
{
    private const string DockerHub = "docker.io";
    private const string DockerHubKey = "https://index.docker.io/v1/";
    private const string TokenUser = "<token>";

    private readonly Printer _printer = new(environment);

    public async Task<IReadOnlyList<RegistryLogin>> ReadLoginsAsync(IReadOnlyList<string> hosts, CancellationToken ct)
    {
        var config = await ReadConfigAsync(ct);
        var logins = new List<RegistryLogin>();
        foreach (var host in hosts)
        {
            if (await FindAsync(config, host, ct) is { } login)
                logins.Add(login);
        }

        return logins;
    }

    private async Task<DockerConfigFile> ReadConfigAsync(CancellationToken ct)
    {
        var folder = environment.Variable("DOCKER_CONFIG") is { Length: > 0 } named
            ? named
            : Path.Combine(environment.Variable("HOME") ?? "/", ".docker");
        var path = Path.Combine(folder, "config.json");
        if (!File.Exists(path))
            return DockerConfigFile.Empty;
        try
        {
            await using var file = File.OpenRead(path);
            return await JsonSerializer.DeserializeAsync(file, DockerConfigJsonContext.Default.DockerConfigFile, ct)
                ?? DockerConfigFile.Empty;
        }
        catch (Exception ex) when (ex is JsonException or IOException or UnauthorizedAccessException)
        {
            _printer.WriteWarning(
                $"Cannot read {path}, so your Docker registry logins are not sent to the cluster: {ex.Message}"
            );
            return DockerConfigFile.Empty;
        }
    }

    private async Task<RegistryLogin?> FindAsync(DockerConfigFile config, string host, CancellationToken ct)
    {
        var helper = config.CredHelpers?.FirstOrDefault(h => ParseHost(h.Key) == host).Value ?? config.CredsStore;
        if (helper is { Length: > 0 } && await RunHelperAsync(helper, host, ct) is { } retained)
            return retained;

        var found = config.Auths?.FirstOrDefault(a => ParseHost(a.Key) == host).Value;
        return found is null ? null : ToLogin(host, found);
    }

    /// <summary>
    /// Returns the registry host of a key, which is a host or a URL from the first registry protocol.
    /// </summary>
    private static string ParseHost(string key)
    {
        var scheme = key.IndexOf("://", StringComparison.Ordinal);
        var rest = scheme < 0 ? key : key[(scheme + 3)..];
        var host = rest.Split('/')[0];
        return host is "index.docker.io" or "registry-1.docker.io" ? DockerHub : host;
    }

    private RegistryLogin? ToLogin(string host, DockerConfigAuth auth)
    {
        var (username, password) = (auth.Username, auth.Password);
        if (auth.Auth is { Length: > 0 } encoded)
        {
            try
            {
                var pair = Encoding.UTF8.GetString(Convert.FromBase64String(encoded)).TrimEnd('\0').Split(':', 2);
                (username, password) = (pair[0], pair.Length == 2 ? pair[1] : "");
            }
            catch (FormatException)
            {
                _printer.WriteWarning(
                    $"Your Docker login for {host} is invalid and is not sent to the cluster. Run docker login {host} again."
                );
                return null;
            }
        }

        var isToken = auth.IdentityToken is { Length: > 0 };
        return username is { Length: > 0 } || isToken
            ? new RegistryLogin(host, username ?? "", password ?? "", isToken ? auth.IdentityToken : null)
            : null;
    }

    private async Task<RegistryLogin?> RunHelperAsync(string helper, string host, CancellationToken ct)
    {
        var answer = await new DockerCredentialStoreReader(helper, environment).GetAsync(
            host == DockerHub ? DockerHubKey : host,
            ct
        );
        if (answer.Problem is { } problem)
            _printer.WriteWarning($"Your Docker login for {host} is not sent to the cluster: {problem}");
        return answer.Credential is not { Username: { } username, Secret: { } secret } ? null
            : username == TokenUser ? new RegistryLogin(host, "", "", secret)
            : new RegistryLogin(host, username, secret);
    }
}

/// <summary>A registry login in the Docker client's configuration.</summary>
/// <param name="Auth">base64 of <c>user:password</c>.</param>
internal sealed record DockerConfigAuth(string? Auth, string? Username, string? Password, string? IdentityToken)
{
    // Omit the password: a record would print all its members.
    public override string ToString() => "docker login";
}

/// <summary>The part of docker's <c>config.json</c> that is needed for logins.</summary>
internal sealed record DockerConfigFile(
    IReadOnlyDictionary<string, DockerConfigAuth>? Auths,
    IReadOnlyDictionary<string, string>? CredHelpers,
    string? CredsStore
)
{
    public static readonly DockerConfigFile Empty = new(null, null, null);
}
