using System.ComponentModel;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json;
using Gantry.Host.Files;
using Gantry.Host.Processes;
using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Certificates;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>
/// Orders a certificate with the DNS challenge, by the real lego. It gets a signing request, so it never has the
/// certificate's key, and keeps nothing between two orders.
/// </summary>
internal sealed class LegoClient(AcmeSettings acme, DataKeyCipher cipher, TimeProvider time)
{
    private const string Remedy =
        $"Download it from https://go-acme.github.io/lego to {ProgramLocator.LocalFolder}/lego on each manager.";

    private const int MinSecretLength = 8;
    private const int MaxErrorLength = 800;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(20);
    private static readonly TimeSpan VersionTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Finds this machine's lego, and how to call it.</summary>
    /// <exception cref="AcmeException">lego is missing, or its version is not supported.</exception>
    public static async Task<LegoProgram> FindAsync(TimeProvider time, CancellationToken ct)
    {
        const string Need = "The DNS challenge needs lego 4.19 to 5.x";
        var path = ProgramLocator.Find("lego")
            ?? throw new AcmeException($"{Need}, which the leading manager lacks. {Remedy}");
        var start = new ProcessStartInfo(path, ["--version"]);
        ChildProcess.RestrictEnvironment(start);
        try
        {
            var output = (await ChildProcess.RunAsync(start, Stream.Null, VersionTimeout, time, ct)).Output.Trim();
            return LegoProgram.FromVersion(path, output)
                ?? throw new AcmeException($"{Need}, but {path} on the leading manager says '{output}'. {Remedy}");
        }
        catch (Exception ex) when (ex is Win32Exception or TimeoutException)
        {
            throw new AcmeException($"{Need}, but {path} on the leading manager does not run: {ex.Message} {Remedy}");
        }
    }

    /// <param name="accountKey">The key of an account that the server knows.</param>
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
        var lego = await FindAsync(time, ct);
        using var folder = new WorkFolder("lego");
        foreach (var (name, content) in lego.ListAccountFiles(acme, accountKey.ExportECPrivateKeyPem()))
            folder.Write(name, content);
        var request = folder.Write("request.pem", PemEncoding.WriteString("CERTIFICATE REQUEST", signingRequest));
        var start = new ProcessStartInfo(
            lego.Path,
            lego.ListArguments(acme, provider.Settings, folder.FullPath, request)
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
            throw new AcmeException($"lego: {DescribeFailure(lego, result, variables.Values)}");
        var chain = Directory.GetFiles(folder.GetPath("certificates"), "*.crt").MinBy(file => file.Length)!;
        return await File.ReadAllTextAsync(chain, ct);
    }

    // Every viewer can read the reason, and a provider's error may quote a credential.
    private static string DescribeFailure(LegoProgram lego, ProcessResult result, IEnumerable<string> values)
    {
        var text = values
            .Where(value => value.Length >= MinSecretLength)
            .Aggregate(lego.ReadError(result), (rest, value) => rest.Replace(value, "…", StringComparison.Ordinal));
        return text.Length == 0 ? $"exit code {result.ExitCode}" : text[..Math.Min(text.Length, MaxErrorLength)];
    }
}
