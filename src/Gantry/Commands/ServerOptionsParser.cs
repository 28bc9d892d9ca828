using System.Globalization;
using System.Net;
using System.Text;
using Gantry.Cli.Output;
using Gantry.Manager.Features.Apps.Ingress;

namespace Gantry.Commands;

/// <summary>Parses and checks the values of <c>gantry server</c>'s flags before anything is created.</summary>
internal static class ServerOptionsParser
{
    // sockaddr_un(7): 108 bytes including the terminating zero.
    private const int MaxSocketPathLength = 107;

    /// <exception cref="CliException">The address or port is missing or invalid.</exception>
    public static IPEndPoint ParseEndpoint(string flag, string text) =>
        IPEndPoint.TryParse(text, out var endpoint) && endpoint.Port != 0
            ? endpoint
            : throw new CliException(
                ExitCode.Usage,
                $"{flag} '{text}' is not a valid address and port.",
                "Use an address such as 127.0.0.1:4000 or [::1]:4000."
            );

    /// <exception cref="CliException">The value is not a port number.</exception>
    public static int ParsePort(string flag, string text) =>
        ushort.TryParse(text, CultureInfo.InvariantCulture, out var port) && port != 0
            ? port
            : throw new CliException(
                ExitCode.Usage,
                $"{flag} '{text}' is not a valid port.",
                "Use a number from 1 to 65535."
            );

    /// <param name="directory">The ACME directory URL, or null for Let's Encrypt.</param>
    /// <param name="roots">The path of a file with root certificates, or null.</param>
    /// <exception cref="CliException">The address is not a URL, or the file cannot be read.</exception>
    public static AcmeSettings ParseAcme(string? directory, string? email, string? roots)
    {
        var address = AcmeSettings.LetsEncrypt;
        if (
            directory is not null
            && !(Uri.TryCreate(directory, UriKind.Absolute, out address) && address.Scheme == Uri.UriSchemeHttps)
        )
            throw new CliException(
                ExitCode.Usage,
                $"--acme-directory '{directory}' is not a valid HTTPS URL.",
                $"Use a URL such as {AcmeSettings.LetsEncrypt}."
            );
        try
        {
            return new AcmeSettings(address, email, roots is null ? null : File.ReadAllText(roots));
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                ExitCode.Usage,
                $"Cannot read --acme-ca: {ex.Message}",
                "Check that the path is a file and that you have permission to read it.",
                ex
            );
        }
    }

    /// <returns>Null for null.</returns>
    /// <exception cref="CliException">The value is not an HTTP URL, or has a login or a query.</exception>
    public static Uri? ParseBaseUrl(string flag, string? text) =>
        text is null ? null
        : Uri.TryCreate(text, UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", UserInfo: "", Query: "" }
            ? url
        : throw CliException.CreateUsageError(
            $"{flag} must be an HTTP or HTTPS URL without a login or a query.",
            "Use a URL such as http://127.0.0.1:4318. Set credentials in OTEL_EXPORTER_OTLP_HEADERS."
        );

    /// <exception cref="CliException">The format is unknown.</exception>
    public static bool IsJsonLogFormat(string text) =>
        text is "text" or "json"
            ? text == "json"
            : throw CliException.CreateUsageError($"--log-format must be text or json, but it is '{text}'.");

    /// <returns>The first line of the file.</returns>
    /// <exception cref="CliException">The file cannot be read or is empty.</exception>
    public static string ReadFirstLine(string flag, string file)
    {
        try
        {
            return File.ReadLines(file).FirstOrDefault() is { Length: > 0 } line
                ? line
                : throw new CliException(
                    ExitCode.Usage,
                    $"{flag} {file} is empty.",
                    "Write the value on the first line of the file."
                );
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                ExitCode.Usage,
                $"Cannot read {flag}: {ex.Message}",
                "Check that the path is a file and that you have permission to read it.",
                ex
            );
        }
    }

    /// <returns>The absolute path.</returns>
    /// <exception cref="CliException">The path is longer than the limit for sockets.</exception>
    public static string ParseSocketPath(string text)
    {
        var path = Path.GetFullPath(text);
        var length = Encoding.UTF8.GetByteCount(path);
        return length <= MaxSocketPathLength
            ? path
            : throw new CliException(
                ExitCode.Usage,
                $"--socket {path} is {length} bytes long; the limit for socket paths is {MaxSocketPathLength}.",
                "Use a shorter path."
            );
    }

    /// <exception cref="CliException">The value is neither an IP address nor a DNS name.</exception>
    public static string ParseHost(string flag, string text) =>
        Uri.CheckHostName(text) is UriHostNameType.IPv4 or UriHostNameType.IPv6 or UriHostNameType.Dns
            ? text
            : throw new CliException(
                ExitCode.Usage,
                $"{flag} '{text}' is not a valid IP address or DNS name.",
                "Use a value such as 192.0.2.1, 2001:db8::1 or gantry.example.com, without a port."
            );
}
