using System.CommandLine;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;
using Gantry.Compose.Values;
using Gantry.Worker.ContainerLogs;

namespace Gantry.Commands;

/// <summary>The options that limit the logs that a node keeps of removed containers.</summary>
internal sealed class LogRetentionOptions
{
    private const long MinBytes = 1 << 20;
    private const int MaxDays = 3650;

    private readonly Option<string?> _age = TextOption.Create(
        "--keep-logs",
        "How long this node keeps the log of a container that it has removed, or 'off' (default 7d)",
        "DURATION"
    );
    private readonly Option<string?> _size = TextOption.Create(
        "--keep-logs-size",
        "Disk space for the compressed logs of removed containers (default 1g)",
        "SIZE"
    );
    private readonly Option<string?> _serviceSize = TextOption.Create(
        "--keep-logs-service-size",
        "How much of --keep-logs-size one service may use (default 100m)",
        "SIZE"
    );

    public IEnumerable<Option<string?>> All => [_age, _size, _serviceSize];

    public LogRetention Read(LayeredConfiguration configuration) =>
        new(
            configuration.FindValue(_age) switch
            {
                null => LogRetention.Default.MaxAge,
                "off" => TimeSpan.Zero,
                var text when TimeOptionParser.Parse(_age.Name, text) is { TotalDays: <= MaxDays } age => age,
                var text => throw CliException.CreateUsageError($"{_age.Name} {text}: must be at most {MaxDays}d."),
            },
            ReadSize(configuration, _size) ?? LogRetention.Default.NodeBytes,
            ReadSize(configuration, _serviceSize) ?? LogRetention.Default.ServiceBytes
        );

    private static long? ReadSize(LayeredConfiguration configuration, Option<string?> option) =>
        configuration.FindValue(option) switch
        {
            null => null,
            var text when ByteSizeParser.Parse(text) is >= MinBytes and var bytes => bytes,
            var text => throw CliException.CreateUsageError(
                $"{option.Name} {text}: must be a size of at least 1m, such as 500m or 2g."
            ),
        };
}
