using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json;
using Gantry.Host.Files;
using Gantry.Host.Processes;
using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Certificates;

namespace Gantry.Manager.Features.Ingress;

/// <summary>
/// Orders a certificate with the DNS challenge, by the real lego. It gets a signing request, so it never has the
/// certificate's key, and keeps nothing between two orders.
/// </summary>
internal sealed class LegoClient(AcmeSettings acme, DataKeyCipher cipher, TimeProvider time)
{
    public const string MissingMessage =
        $"The DNS challenge needs lego 4.19 or a later 4.x, which the leading manager lacks. Download it from https://go-acme.github.io/lego to {ProgramLocator.LocalFolder}/lego on each manager.";

    /// <summary>What lego calls an account without an address.</summary>
    private const string NoEmail = "noemail@example.com";

    private const int MinSecretLength = 8;
    private const int MaxErrorLength = 800;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(20);

    /// <param name="signingRequest">In DER format.</param>
    /// <returns>The chain in PEM format.</returns>
    /// <exception cref="AcmeException">lego is missing, or has failed.</exception>
    public async Task<string> ObtainAsync(
        DnsProvider provider,
        ECDsa accountKey,
        byte[] signingRequest,
        CancellationToken ct
    )
    {
        using var folder = new WorkFolder("lego");

        // With a key that the server knows, lego's registration returns the cluster's account.
        var (server, account) = (acme.Directory.Authority.Replace(':', '_'), acme.Email ?? NoEmail);
        folder.Write($"accounts/{server}/{account}/keys/{account}.key", accountKey.ExportECPrivateKeyPem());
        var request = folder.Write("request.pem", PemEncoding.WriteString("CERTIFICATE REQUEST", signingRequest));
        var start = new ProcessStartInfo(
            ProgramLocator.Find("lego") ?? throw new AcmeException(MissingMessage),
            [$"--path={folder.FullPath}", $"--csr={request}", .. ListOptions(provider.Settings), "run"]
        )
        {
            WorkingDirectory = folder.FullPath,
        };
        var variables = JsonSerializer
            .Deserialize(cipher.Open(provider.SealedVariables), ApiJsonContext.Default.PutDnsProviderRequest)!
            .Variables;
        ChildProcess.RestrictEnvironment(start);
        start.Environment["HOME"] = folder.FullPath;
        if (acme.Roots is { } roots)
            start.Environment["LEGO_CA_CERTIFICATES"] = folder.Write("roots.pem", roots);
        foreach (var (name, value) in variables)
            start.Environment[name] = value;

        var result = await ChildProcess.RunAsync(
            start,
            Stream.Null,
            Timeout + (provider.Settings.Delay ?? default),
            time,
            ct
        );
        if (!result.IsOk)
            throw new AcmeException($"lego: {DescribeFailure(result, variables.Values)}");
        var chain = Directory.GetFiles(folder.GetPath("certificates"), "*.crt").MinBy(file => file.Length)!;
        return await File.ReadAllTextAsync(chain, ct);
    }

    private IEnumerable<string> ListOptions(DnsProviderSettings settings) =>
        [
            "--accept-tos",
            $"--server={acme.Directory}",
            .. acme.Email is { } email ? [$"--email={email}"] : Array.Empty<string>(),
            $"--dns={settings.Provider}",
            .. (settings.Resolvers ?? []).Select(resolver => $"--dns.resolvers={resolver}"),
            .. settings.Delay is { } delay
                ? [$"--dns.propagation-wait={(int)delay.TotalSeconds}s"]
                : Array.Empty<string>(),
        ];

    // Every viewer can read the reason, and a provider's error may quote a credential.
    private static string DescribeFailure(ProcessResult result, IEnumerable<string> values)
    {
        var lines = result.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var cause = lines
            .Reverse()
            .TakeWhile(line =>
                !line.Contains("[INFO]", StringComparison.Ordinal) && !line.Contains("[WARN]", StringComparison.Ordinal)
            )
            .Reverse();
        var text = values
            .Where(value => value.Length >= MinSecretLength)
            .Aggregate(string.Join(' ', cause), (rest, value) => rest.Replace(value, "…", StringComparison.Ordinal));
        return text.Length == 0 ? $"exit code {result.ExitCode}" : text[..Math.Min(text.Length, MaxErrorLength)];
    }
}
