using System.CommandLine;
using System.Globalization;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;
using Gantry.Model.Ingress;

namespace Gantry.Commands;

/// <summary>The flags of server and worker that set the <see cref="IngressLimits"/>.</summary>
internal sealed class IngressLimitOptions
{
    private const int MinHeaderBytes = 4 << 10;
    private const int MaxHeaderBytes = 16 << 20;

    private readonly Option<string?> _headerBytes = TextOption.Create(
        "--ingress-max-header-bytes",
        "Largest URL, and largest size of all headers, that the ingress accepts (default 1048576)",
        "BYTES"
    );

    private readonly Option<string?> _headerTimeout = TextOption.Create(
        "--ingress-header-timeout",
        "How long a client of the ingress may take to send its headers (default 1m)",
        "DURATION"
    );

    private readonly Option<string?> _keepAliveTimeout = TextOption.Create(
        "--ingress-keepalive-timeout",
        "How long the ingress keeps an idle connection open (default 5m)",
        "DURATION"
    );

    public IEnumerable<Option<string?>> All => [_headerBytes, _headerTimeout, _keepAliveTimeout];

    /// <exception cref="CliException">A value is invalid.</exception>
    public IngressLimits Read(LayeredConfiguration configuration) =>
        new(
            configuration.FindValue(_headerBytes) is { } text ? ParseBytes(text) : IngressLimits.Default.MaxHeaderBytes,
            ReadTimeout(configuration, _headerTimeout) ?? IngressLimits.Default.HeaderTimeout,
            ReadTimeout(configuration, _keepAliveTimeout) ?? IngressLimits.Default.KeepAliveTimeout
        );

    private int ParseBytes(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes)
        && bytes is >= MinHeaderBytes and <= MaxHeaderBytes
            ? bytes
            : throw CliException.CreateUsageError(
                $"{_headerBytes.Name} {text}: must be a number from {MinHeaderBytes} to {MaxHeaderBytes}."
            );

    private static TimeSpan? ReadTimeout(LayeredConfiguration configuration, Option<string?> option)
    {
        if (configuration.FindValue(option) is not { } text)
            return null;
        return TimeOptionParser.Parse(option.Name, text) is { TotalSeconds: >= 1, TotalHours: <= 24 } timeout
            ? timeout
            : throw CliException.CreateUsageError($"{option.Name} {text}: must be from 1s to 24h.");
    }
}
