using Gantry.Cli.Output;
using Gantry.Compose;

namespace Gantry.Commands;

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
        var values = YamlSettingsReader.Read(file, ReadText(file), names, out var problems);
        return problems.Count == 0
            ? values
            : throw new CliException(ExitCode.Usage, $"Invalid configuration file {file}.")
            {
                Details = [.. problems.Select(p => $"{p}")],
            };
    }

    private static string ReadText(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new CliException(
                ExitCode.Usage,
                $"Cannot read the configuration file: {ex.Message}",
                "Check that the path is a file and that you have permission to read it, or use another file with --config.",
                ex
            );
        }
    }
}
