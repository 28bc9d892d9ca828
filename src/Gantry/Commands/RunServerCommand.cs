using System.CommandLine;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Gantry.Compose;
using Gantry.Manager.Certificates;
using Gantry.Output;
using Gantry.Roles;

namespace Gantry.Commands;

/// <summary>
/// <c>gantry server</c>: settings come from flags, then <c>GANTRY_*</c>, then the configuration file, then defaults for
/// a single machine.
/// </summary>
internal static class RunServerCommand
{
    private const int ApiPort = 4000;
    private const int UiPort = 4001;
    private const int TelemetryPort = 4002;

    public static Command Create(CliEnvironment environment)
    {
        var machine = new ServerAndWorkerOptions();
        var socket = ServerAndWorkerOptions.Text("--socket", "Path of the Unix socket for the control API (default /run/gantry/gantry.sock)", "PATH");
        var api = ServerAndWorkerOptions.Text("--api-listen", "Listen address of the control API, with TLS (default 0.0.0.0:4000)", "ADDR:PORT");
        var ui = ServerAndWorkerOptions.Text("--ui-listen", "Listen address of the web UI, with TLS, or 'off' (default 0.0.0.0:4001)", "ADDR:PORT");
        var telemetry = ServerAndWorkerOptions.Text("--telemetry-listen", "Listen address for health checks, metrics and API documentation (default 127.0.0.1:4002)", "ADDR:PORT");
        var sans = ServerAndWorkerOptions.Text("--tls-san", "Further DNS names or IP addresses by which clients and browsers reach this server, separated by commas. They are added to its certificate", "NAMES");
        var passphrase = ServerAndWorkerOptions.Text("--secrets-passphrase-file", "File with the passphrase that protects the secrets. The first use sets the passphrase. If you later start the server without this option, the secrets stay locked until you run 'gantry unlock'", "FILE");
        var directory = ServerAndWorkerOptions.Text("--acme-directory", "URL of the ACME server that issues certificates for routes with 'tls: auto' (default: Let's Encrypt; by using it, you agree to its terms of service)", "URL");
        var email = ServerAndWorkerOptions.Text("--acme-email", "Your contact email address for the ACME server", "EMAIL");
        var roots = ServerAndWorkerOptions.Text("--acme-ca", "PEM file with the CA that signed the ACME server's own certificate (default: the CAs that this machine trusts)", "FILE");
        var config = ServerAndWorkerOptions.Config();
        var command = new Command("server", "Run a Gantry server: a manager and a worker in one process") { config, socket, api, ui, telemetry, sans, passphrase, directory, email, roots };
        machine.AddTo(command);
        command.SetAction((parsed, ct) =>
        {
            IReadOnlyList<string> names = [.. machine.Names, .. ((Option<string?>[])[socket, api, ui, telemetry, sans, passphrase, directory, email, roots]).Select(ServerAndWorkerOptions.NameOf)];
            var values = new LayeredConfiguration(parsed, environment, ServerConfigFile.Read(parsed.GetValue(config), names));
            var worker = machine.Read(values);
            var settings = new ServerSettings(
                worker.DataDirectory,
                ServerOptionsParser.SocketPath(values.Value(socket, "/run/gantry/gantry.sock")),
                worker.Engine,
                ServerOptionsParser.Endpoint("--api-listen", values.Value(api, $"0.0.0.0:{ApiPort}")),
                ServerOptionsParser.Endpoint("--telemetry-listen", values.Value(telemetry, $"127.0.0.1:{TelemetryPort}")),
                worker.Advertise,
                worker.Name,
                worker.DnsListen,
                worker.MeshPort)
            {
                Acme = ServerOptionsParser.Acme(values.Given(directory), values.Given(email), values.Given(roots)),
                Ingress = worker.Ingress,
                TlsSans = [.. values.Value(sans, "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(n => ServerOptionsParser.Host(sans.Name, n))],
                UiListen = ServerAndWorkerOptions.Listener(values, ui, $"0.0.0.0:{UiPort}"),
                SecretsPassphrase = values.Given(passphrase) is { } file ? ServerOptionsParser.Passphrase(file) : null,
            };
            return new ServerRunner(settings, environment).RunAsync(ct);
        });
        return command;
    }
}

/// <summary>Parses and checks the values of <c>gantry server</c>'s flags before anything is created.</summary>
internal static partial class ServerOptionsParser
{
    // sockaddr_un(7): 108 bytes including the terminating zero.
    private const int LongestSocketPath = 107;

    /// <exception cref="CliException">The address or port is missing or invalid.</exception>
    public static IPEndPoint Endpoint(string flag, string text) =>
        IPEndPoint.TryParse(text, out var endpoint) && endpoint.Port != 0
            ? endpoint
            : throw new CliException(ExitCode.Usage, $"{flag} '{text}' is not a valid address and port.", "Use an address such as 127.0.0.1:4000 or [::1]:4000.");

    /// <exception cref="CliException">Not a port number.</exception>
    public static int Port(string flag, string text) => ushort.TryParse(text, CultureInfo.InvariantCulture, out var port) && port != 0
        ? port
        : throw new CliException(ExitCode.Usage, $"{flag} '{text}' is not a valid port.", "Use a number from 1 to 65535.");

    /// <param name="directory">Null: Let's Encrypt.</param>
    /// <param name="roots">A file; null: none.</param>
    /// <exception cref="CliException">The address is no URL, or the file cannot be read.</exception>
    public static AcmeSettings Acme(string? directory, string? email, string? roots)
    {
        var address = AcmeSettings.LetsEncrypt;
        if (directory is not null && !(Uri.TryCreate(directory, UriKind.Absolute, out address) && address.Scheme == Uri.UriSchemeHttps))
            throw new CliException(ExitCode.Usage, $"--acme-directory '{directory}' is not a valid HTTPS URL.", $"Use a URL such as {AcmeSettings.LetsEncrypt}.");
        try
        {
            return new AcmeSettings(address, email, roots is null ? null : File.ReadAllText(roots));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.Usage, $"Cannot read --acme-ca: {e.Message}", "Check that the path is a file and that you have permission to read it.", e);
        }
    }

    /// <returns>The first line of the file.</returns>
    /// <exception cref="CliException">The file cannot be read or is empty.</exception>
    public static string Passphrase(string file)
    {
        try
        {
            return File.ReadLines(file).FirstOrDefault() is { Length: > 0 } passphrase
                ? passphrase
                : throw new CliException(ExitCode.Usage, $"--secrets-passphrase-file {file} is empty.", "Write the passphrase on the first line of the file.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.Usage, $"Cannot read --secrets-passphrase-file: {e.Message}", "Check that the path is a file and that you have permission to read it.", e);
        }
    }

    /// <returns>The absolute path.</returns>
    /// <exception cref="CliException">It is longer than the limit for sockets.</exception>
    public static string SocketPath(string text)
    {
        var path = Path.GetFullPath(text);
        var length = Encoding.UTF8.GetByteCount(path);
        return length <= LongestSocketPath
            ? path
            : throw new CliException(ExitCode.Usage, $"--socket {path} is {length} bytes long; the limit for socket paths is {LongestSocketPath}.", "Use a shorter path.");
    }

    /// <exception cref="CliException">It is neither an IP address nor a DNS name.</exception>
    public static string Host(string flag, string text) => Uri.CheckHostName(text) is UriHostNameType.IPv4 or UriHostNameType.IPv6 or UriHostNameType.Dns
        ? text
        : throw new CliException(ExitCode.Usage, $"{flag} '{text}' is not a valid IP address or DNS name.", "Use a value such as 192.0.2.1, 2001:db8::1 or gantry.example.com, without a port.");

    /// <exception cref="CliException">Not a valid node name.</exception>
    public static string NodeName(string text) => NamePattern().IsMatch(text)
        ? text
        : throw new CliException(ExitCode.Usage, $"--name '{text}' is not a valid node name.", "Use at most 63 letters, digits, '.', '_' and '-', starting and ending with a letter or digit.");

    [GeneratedRegex(@"\A[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?\z")]
    private static partial Regex NamePattern();
}

/// <summary>The server's configuration file, for machines that start it at boot.</summary>
internal static class ServerConfigFile
{
    public const string DefaultPath = "/etc/gantry/gantry.yaml";

    /// <param name="path">Null uses the default file if it exists.</param>
    /// <param name="names">The flags that the file may set.</param>
    /// <exception cref="CliException">The file cannot be read or has an unknown setting.</exception>
    public static IReadOnlyDictionary<string, string> Read(string? path, IReadOnlyCollection<string> names)
    {
        if (path is null && !File.Exists(DefaultPath))
            return new Dictionary<string, string>();

        var file = path ?? DefaultPath;
        var values = YamlSettingsReader.Read(file, TextOf(file), names, out var problems);
        return problems.Count == 0
            ? values
            : throw new CliException(ExitCode.Usage, $"Invalid configuration file {file}.") { Details = [.. problems.Select(p => $"{p}")] };
    }

    private static string TextOf(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.Usage, $"Cannot read the configuration file: {e.Message}", "Check that the path is a file and that you have permission to read it, or use another file with --config.", e);
        }
    }
}
