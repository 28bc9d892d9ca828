using System.CommandLine;
using Gantry.Cli.Output;

namespace Gantry.Cli.Commands.Apps.Tasks;

/// <summary>The options of <c>gantry logs</c> that search on the nodes.</summary>
internal sealed class LogSearchOptions
{
    private readonly Option<string?> _pattern = new("--grep")
    {
        Description = "Only show lines that match this regular expression",
        HelpName = "PATTERN",
    };
    private readonly Option<bool> _ignoreCase = new("--ignore-case", "-i") { Description = "Let --grep ignore case" };
    private readonly Option<int?> _context = new("--grep-context", "-C")
    {
        Description = "Number of lines to show before and after each match",
        HelpName = "N",
    };
    private readonly Option<string?> _timeout = new("--grep-timeout")
    {
        Description = "How long the nodes may search, up to 10m (default 30s)",
        HelpName = "DURATION",
    };

    public void AddTo(Command command) => command.With(_pattern, _ignoreCase, _context, _timeout);

    public LogQuery ApplyTo(LogQuery query, CommandContext context)
    {
        var (ignoresCase, lines, timeout) = (context.Get(_ignoreCase), context.Get(_context), context.Get(_timeout));
        if (context.Get(_pattern) is not { } pattern)
            return (ignoresCase, lines, timeout) is (false, null, null)
                ? query
                : throw CliException.CreateUsageError(
                    "--ignore-case, --grep-context and --grep-timeout need --grep PATTERN."
                );

        return query with
        {
            Pattern = ignoresCase ? $"(?i){pattern}" : pattern,
            ContextLines = lines,
            SearchSeconds = timeout is null
                ? null
                : (int)Math.Ceiling(TimeOptionParser.Parse(_timeout.Name, timeout).TotalSeconds),
        };
    }
}
