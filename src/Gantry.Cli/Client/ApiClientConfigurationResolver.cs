using System.Security.Cryptography.X509Certificates;
using Gantry.Cli.Output;
using Gantry.Model.Ids;
using Gantry.Model.Users;

namespace Gantry.Cli.Client;

/// <summary>
/// Chooses the server for a command. The first of these that is given: <c>--host</c>, <c>--context</c>,
/// <c>GANTRY_HOST</c>, <c>GANTRY_CONTEXT</c>, the cluster of <c>GANTRY_TOKEN</c>, the current context, the default socket. <c>GANTRY_TOKEN</c> replaces the
/// identity of any of them.
/// </summary>
internal static class ApiClientConfigurationResolver
{
    public static ApiClientConfiguration Resolve(string? host, string? context, Func<string, string?> getVariable)
    {
        if (host is not null && context is not null)
            throw CliException.CreateUsageError("--host and --context cannot be used together.");
        if (host is null && context is null)
        {
            host = getVariable("GANTRY_HOST") is { Length: > 0 } named ? named : null;
            context = host is null && getVariable("GANTRY_CONTEXT") is { Length: > 0 } chosen ? chosen : null;
        }

        if (host is not null)
            return WithToken(FromHost(host, getVariable) with { IsExplicit = true }, getVariable);
        if (context is not null)
            return WithToken(FromContext(context, getVariable) with { IsExplicit = true }, getVariable);
        return WithToken(FindByToken(getVariable) ?? FromContext(name: null, getVariable), getVariable);
    }

    /// <returns>Null unless <c>GANTRY_TOKEN</c> locates its cluster.</returns>
    private static ApiClientConfiguration? FindByToken(Func<string, string?> getVariable)
    {
        if (ClusterLocator.FromToken(getVariable("GANTRY_TOKEN")?.Trim() ?? "") is not { } locator)
            return null;

        // A context of the same cluster is what the projects of this machine remember.
        var contexts = CliContextFile.FromEnvironment(getVariable).Load();
        var known = contexts
            .Contexts.OrderByDescending(c => c.Name == contexts.Current)
            .FirstOrDefault(c => c.Addresses.Intersect(locator.Addresses).Any());
        var target = known is null
            ? new ApiClientConfiguration(
                [.. locator.Addresses.Select(ApiAddress.Parse)],
                CertificateAuthority: ReadAuthority(getVariable)
            )
            : FromContext(known.Name, getVariable);
        // The server may have been set up again since the context was saved. The token then recognizes the CA.
        if (known?.CertificateAuthority is { } saved && !HasFingerprint(saved, locator.Fingerprint))
            target = target with
            {
                CertificateAuthority = ReadAuthority(getVariable),
                KeepAuthority = null,
                SaveManagers = null,
            };
        return target with { IsExplicit = true };
    }

    private static bool HasFingerprint(string pem, string fingerprint)
    {
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(pem);
        return authorities.Any(authority => StableHash.ComputeSha256Hex(authority.RawData) == fingerprint);
    }

    private static ApiClientConfiguration WithToken(ApiClientConfiguration target, Func<string, string?> getVariable)
    {
        if (getVariable("GANTRY_TOKEN")?.Trim() is { Length: > 0 } token)
            target = target with
            {
                Token = token,
                IsTokenFromEnvironment = true,
                JobTokens = JobTokenSource.Find(token, getVariable),
            };
        if (target.Token?.Any(c => c is <= ' ' or > '~') == true)
            throw CliException.CreateUsageError(
                "The token contains invalid characters.",
                "Copy the complete token without line breaks. Store it in a context with gantry context add --token-file, or set GANTRY_TOKEN."
            );
        return target with { Trust = TokenTrust.FromToken(target.Token) };
    }

    private static ApiClientConfiguration FromHost(string host, Func<string, string?> getVariable)
    {
        var address = ApiAddress.Parse(host);
        if (address is ApiAddress.UnixSocketAddress)
            return new ApiClientConfiguration([address]);

        // A context with the same address provides the CA and token, so that --host alone is enough.
        var file = CliContextFile.FromEnvironment(getVariable);
        var contexts = file.Load().Contexts;
        var known = contexts.FirstOrDefault(c => c.Addresses.Any(a => IsSame(a, address)))
            ?? contexts.FirstOrDefault(c => c.Managers.Any(a => IsSame(a, address)));
        var named = ReadAuthority(getVariable);
        return new ApiClientConfiguration([address], known?.Token, named ?? known?.CertificateAuthority)
        {
            KeepAuthority = named is null ? CreateAuthoritySaver(file, known) : null,
        };
    }

    private static ApiClientConfiguration FromContext(string? name, Func<string, string?> getVariable)
    {
        var file = CliContextFile.FromEnvironment(getVariable);
        var contexts = file.Load();
        name ??= contexts.Current;
        if (name is null)
            return new ApiClientConfiguration([new ApiAddress.UnixSocketAddress(ApiAddress.DefaultSocketPath)]);
        var context = contexts.Find(name)
            ?? throw new CliException(
                ExitCode.NotFound,
                $"Context '{name}' not found in {file.Path}.",
                "List contexts with: gantry context ls"
            );
        if (context.Addresses.Count == 0)
            throw new CliException(
                ExitCode.Error,
                $"Context '{name}' in {file.Path} has no address.",
                $"Set one with: gantry context update {name} --address https://HOST"
            );
        return context.ToTarget() with
        {
            ContextName = name,
            KeepAuthority = CreateAuthoritySaver(file, context),

            // Without the cluster's CA, the certificates of the other managers cannot be verified.
            SaveManagers = context.CertificateAuthority is null
                ? null
                : managers => SaveManagers(file, context, managers),
        };
    }

    private static void SaveManagers(CliContextFile file, CliContextFileEntry used, IReadOnlyList<ApiAddress> managers)
    {
        // The user may have changed the context while this command was running.
        file.Update(contexts =>
            contexts.Find(used.Name) is { } context && context.Addresses.SequenceEqual(used.Addresses)
                ? contexts.With(context with { Managers = [.. managers.Select(m => $"{m}")] })
                : contexts
        );
    }

    private static Action<string>? CreateAuthoritySaver(CliContextFile file, CliContextFileEntry? context) =>
        context?.CertificateAuthority is { } before
            ? next => file.Update(saved => saved.WithAuthority(before, next))
            : null;

    private static bool IsSame(string text, ApiAddress address) =>
        text.Contains("://", StringComparison.Ordinal) && ApiAddress.Parse(text) == address;

    private static string? ReadAuthority(Func<string, string?> getVariable)
    {
        if (getVariable("GANTRY_CA_FILE") is not { Length: > 0 } path)
            return null;
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                ExitCode.Error,
                $"Cannot read the CA file {path} (GANTRY_CA_FILE): {ex.Message}",
                "Set GANTRY_CA_FILE to a file with the cluster's CA certificate, or store the CA in a context with gantry context add --ca.",
                ex
            );
        }
    }
}
