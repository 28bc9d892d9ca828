using System.Text.Json;
using System.Text.Json.Nodes;
using Gantry.Host.Processes;
using Gantry.Model.Certificates;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>
/// An installed lego, with what differs between versions 4 and 5: options, account files and the log. Pure.
/// source: https://go-acme.github.io/lego/migration/cli/, and cmd/internal/storage of lego 5.3
/// </summary>
internal sealed record LegoProgram(string Path, bool IsVersion5)
{
    /// <summary>What lego calls an account without an address.</summary>
    private const string NoEmail = "noemail@example.com";

    private static readonly Version Oldest = new(4, 19);

    /// <param name="output">What <c>lego --version</c> prints, such as <c>lego version v5.3.1+dev linux/amd64</c>.</param>
    /// <returns>Null if the version is not supported.</returns>
    public static LegoProgram? FromVersion(string path, string output)
    {
        if (output.Split(' ') is not ["lego", "version", var text, ..])
            return null;

        // Before version 4.20, a build from the source has no number.
        if (text == "dev")
            return new LegoProgram(path, IsVersion5: false);
        return
            Version.TryParse(text.TrimStart('v').Split('+', '-', '~')[0], out var version)
            && version >= Oldest
            && version.Major <= 5
            ? new LegoProgram(path, version.Major == 5)
            : null;
    }

    /// <summary>Returns the files with which lego uses the cluster's account, by their paths below its folder.</summary>
    public Dictionary<string, string> ListAccountFiles(AcmeSettings acme, string key)
    {
        var account = acme.Email ?? NoEmail;
        var folder = $"accounts/{acme.Directory.Authority.Replace(':', '_')}/{account}";
        if (!IsVersion5)
            return new() { [$"{folder}/keys/{account}.key"] = key };

        // Without account.json, lego 5 replaces the key. With one that has no registration, it looks the account up.
        var description = new JsonObject
        {
            ["id"] = account,
            ["email"] = acme.Email ?? "",
            ["server"] = acme.Directory.AbsoluteUri,
        };
        return new() { [$"{folder}/{account}.key"] = key, [$"{folder}/account.json"] = description.ToJsonString() };
    }

    /// <param name="request">The file with the signing request.</param>
    public List<string> ListArguments(AcmeSettings acme, DnsProviderSettings settings, string folder, string request)
    {
        List<string> options =
        [
            $"--path={folder}",
            $"--csr={request}",
            "--accept-tos",
            $"--server={acme.Directory}",
            $"--dns={settings.Provider}",
            .. (settings.Resolvers ?? []).Select(resolver => $"--dns.resolvers={resolver}"),
        ];
        if (acme.Email is { } email)
            options.Add($"--email={email}");
        if (settings.Delay is { } delay)
            options.Add(
                $"{(IsVersion5 ? "--dns.propagation.wait" : "--dns.propagation-wait")}={(int)delay.TotalSeconds}s"
            );
        return IsVersion5 ? ["--log.format=json", "run", .. options] : [.. options, "run"];
    }

    /// <summary>Returns why a run has failed, on one line. Version 5 logs to its standard output.</summary>
    public string ReadError(ProcessResult result)
    {
        if (
            IsVersion5
            && SplitLines(result.Output).Select(FindLoggedError).LastOrDefault(error => error is not null) is { } logged
        )
            return string.Join(' ', SplitLines(logged));
        var cause = SplitLines(result.Errors)
            .Reverse()
            .TakeWhile(line =>
                !line.Contains("[INFO]", StringComparison.Ordinal) && !line.Contains("[WARN]", StringComparison.Ordinal)
            )
            .Reverse();
        return string.Join(' ', cause);
    }

    private static string? FindLoggedError(string line)
    {
        try
        {
            return JsonNode.Parse(line) is JsonObject entry && $"{entry["level"]}" == "ERROR"
                ? $"{entry["error"] ?? entry["msg"]}"
                : null;
        }
        catch (JsonException)
        {
            // The program of the provider 'exec' may print anything.
            return null;
        }
    }

    private static string[] SplitLines(string text) =>
        text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
