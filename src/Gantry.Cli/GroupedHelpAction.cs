using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Gantry.Cli;

/// <summary>
/// Prints <c>--help</c>: the top-level commands in groups, or the help of one command with its examples.
/// </summary>
internal sealed class GroupedHelpAction(IReadOnlyList<CommandGroup> groups) : SynchronousCommandLineAction
{
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        var (command, output) = (parseResult.CommandResult.Command, parseResult.InvocationConfiguration.Output);

        // A group such as `cluster backup` takes either its argument or a subcommand, but the usage would show both.
        foreach (var argument in command.Parents.OfType<Command>().SelectMany(parent => parent.Arguments))
            argument.Hidden = true;
        if (command is RootCommand)
            WriteRootHelp(command, output);
        else
            new HelpAction().Invoke(parseResult);
        WriteSection(output, "Examples", CommandExamples.Find(command));
        return 0;
    }

    private void WriteRootHelp(Command root, TextWriter output)
    {
        output.WriteLine($"{root.Description}\n\nUsage:\n  gantry COMMAND [options]\n");
        foreach (var group in groups)
            WriteSection(output, group.Title, [.. group.Commands.Select(Summarize)]);
        WriteSection(output, "Global options", [.. root.Options.Select(Summarize)]);
        output.WriteLine("Run 'gantry COMMAND --help' for the options of a command.\n");
    }

    private static string Summarize(Symbol symbol) => $"{symbol.Name, -13}{symbol.Description?.Split(". ")[0]}";

    private static void WriteSection(TextWriter output, string title, IReadOnlyList<string> lines)
    {
        if (lines.Count > 0)
            output.WriteLine($"{title}:\n{string.Concat(lines.Select(line => $"  {line}\n"))}");
    }
}
