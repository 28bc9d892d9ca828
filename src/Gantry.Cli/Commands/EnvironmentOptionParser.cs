using Gantry.Cli.Output;

namespace Gantry.Cli.Commands;

/// <summary>Parses variables: <c>NAME=VALUE</c>, or <c>NAME</c> alone for its value in this shell.</summary>
internal static class EnvironmentOptionParser
{
    /// <param name="option">The option whose value this is.</param>
    /// <exception cref="CliException">The name is missing, or this shell has no such variable.</exception>
    public static (string Name, string Value) Parse(CommandContext context, string option, string text)
    {
        var equals = text.IndexOf('=');
        var name = equals < 0 ? text : text[..equals];
        if (name.Length == 0)
            throw CliException.CreateUsageError($"{option} {text}: the variable name is missing.", "Use NAME=VALUE.");
        return (name, equals >= 0 ? text[(equals + 1)..] : ReadShellVariable(context, option, name));
    }

    /// <summary>
    /// Reads a file with one variable per line. As in docker, values are taken literally and <c>#</c> starts a comment.
    /// </summary>
    /// <exception cref="CliException">The file cannot be read, or a line is invalid.</exception>
    public static async Task<IReadOnlyList<(string Name, string Value)>> ReadFileAsync(
        CommandContext context,
        string path,
        CancellationToken ct
    )
    {
        const string option = "--env-file";
        try
        {
            var lines = await File.ReadAllLinesAsync(Path.GetFullPath(path, context.Environment.WorkingDirectory), ct);
            return
            [
                .. lines
                    .Select(l => l.TrimStart())
                    .Where(l => l.Length > 0 && l[0] != '#')
                    .Select(l => Parse(context, $"{option} {path}:", l)),
            ];
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw CliException.CreateUsageError(
                $"{option}: cannot read {path}: {ex.Message}",
                "Check that the path is a file and that you have permission to read it."
            );
        }
    }

    private static string ReadShellVariable(CommandContext context, string option, string name) =>
        context.Environment.Variable(name)
        ?? throw CliException.CreateUsageError(
            $"{option} {name}: the variable is not set in this shell.",
            $"Use {name}=VALUE."
        );
}
