using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Gantry.Cli.Output;

namespace Gantry.Cli;

/// <summary>
/// Prints <c>--help</c>: the top-level commands in groups, or the help of one command with its examples.
/// </summary>
internal sealed class GroupedHelpAction(IReadOnlyList<CommandGroup> groups) : SynchronousCommandLineAction
{
    private const int Columns = 80;
    private const int TitleWidth = 14;

    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        var (command, output) = (parseResult.CommandResult.Command, parseResult.InvocationConfiguration.Output);

        // A group such as `cluster backup` takes either its argument or a subcommand, but the usage would show both.
        foreach (var argument in command.Parents.OfType<Command>().SelectMany(parent => parent.Arguments))
            argument.Hidden = true;
        if (command is RootCommand)
            WriteRootHelp(output);
        else
            new HelpAction().Invoke(parseResult);
        WriteSection(output, "Examples", CommandExamples.Find(command));
        return 0;
    }

    // It fits a terminal of 80 columns and 24 rows.
    private void WriteRootHelp(TextWriter output)
    {
        output.WriteLine("Usage: gantry [--context NAME] [-f FILE] [-p STACK] COMMAND");
        foreach (var group in groups.Where(group => group.IsDescribed))
            output.WriteLine(
                $"\n{group.Title}:\n{string.Join('\n', group.Commands.Select(command => $"  {Summarize(command)}"))}"
            );

        output.WriteLine();
        foreach (var group in groups.Where(group => !group.IsDescribed))
        {
            var lines = TextWrapper.Wrap(
                string.Join(' ', group.Commands.Select(command => command.Name)),
                Columns - TitleWidth
            );
            foreach (var (index, line) in lines.Index())
                output.WriteLine($"{(index == 0 ? $"{group.Title}:" : ""), -TitleWidth}{line}");
        }

        output.WriteLine("\nSet up a server: gantry cluster init root@HOST     More: gantry COMMAND --help");
    }

    private static string Summarize(Symbol symbol) => $"{symbol.Name, -12}{symbol.Description?.Split(". ")[0]}";

    private static void WriteSection(TextWriter output, string title, IReadOnlyList<string> lines)
    {
        if (lines.Count > 0)
            output.WriteLine($"{title}:\n{string.Concat(lines.Select(line => $"  {line}\n"))}");
    }
}
