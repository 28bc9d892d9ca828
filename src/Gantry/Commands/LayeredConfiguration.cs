using System.CommandLine;
using Gantry.Cli.Output;

namespace Gantry.Commands;

/// <summary>
/// Settings of a server or worker. Flags take precedence over <c>GANTRY_*</c>, and these over the configuration file.
/// </summary>
internal sealed class LayeredConfiguration(
    ParseResult parseResult,
    CliEnvironment environment,
    IReadOnlyDictionary<string, string> file
)
{
    /// <returns><c>GANTRY_DATA_DIR</c> for <c>--data-dir</c>.</returns>
    public static string GetVariableName(Option option) =>
        $"GANTRY_{option.Name.TrimStart('-').Replace('-', '_').ToUpperInvariant()}";

    public string? GetVariable(string name) => environment.Variable(name);

    public string? FindValue(Option<string?> option) =>
        parseResult.GetValue(option)
        ?? environment.Variable(GetVariableName(option))
        ?? file.GetValueOrDefault(ServerAndWorkerOptions.GetSettingName(option));

    public string GetValue(Option<string?> option, string fallback) => FindValue(option) ?? fallback;
}
