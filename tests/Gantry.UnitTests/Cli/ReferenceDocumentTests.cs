using System.CommandLine;
using System.Text;
using Gantry.Cli;
using Gantry.Cli.Commands;
using Gantry.Cli.Commands.Apps.Tasks;
using Gantry.Commands;
using Gantry.Testing.Cli;
using Gantry.UnitTests.Testing;

namespace Gantry.UnitTests.Cli;

/// <summary>The documents that are generated from the definitions of the commands.</summary>
public sealed class ReferenceDocumentTests
{
    private const string Notice = "Generated: run ReferenceDocumentTests with UPDATE=1.";

    private readonly RootCommand _root = CommandTree.Create(
        new CliRun().CreateEnvironment(Stream.Null, Stream.Null),
        MachineCommands.AddTo,
        new CompletionNameProvider()
    );

    [Fact]
    public void Every_example_is_a_valid_command_line() =>
        Assert.All(Flatten(_root).SelectMany(CommandExamples.Find), example =>
        {
            var parseResult = _root.Parse(ExecArgumentSplitter.InsertSeparator(example.Split(' ')[1..], _root));
            Assert.Empty(parseResult.Errors);
            Assert.Null(CommandLineErrorReporter.DetectUnknownOption(parseResult));
        });

    [Fact]
    public async Task The_help_of_a_command_needs_no_arguments_and_shows_options_and_examples()
    {
        var help = await new CliRun().RunAsync("volume", "move", "--help");

        Assert.Equal(0, help.ExitCode);
        Assert.Matches("(?s)Options:.*--to.*Examples:\n  gantry volume move", help.Out);
    }

    [Fact]
    public void The_command_reference_is_current()
    {
        var text = new StringBuilder($"# Command reference\n\n<!-- {Notice} -->\n");
        foreach (var command in Flatten(_root))
        {
            text.Append(
                $"\n## {command.GetFullName()}\n\n{EscapeMarkdown(command.Description)}.\n\n`{FormatUsage(command)}`\n"
            );
            if (ListParameters(command) is { Count: > 0 } parameters)
                text.Append("\n| Name | Description |\n|---|---|\n")
                    .AppendJoin(
                        "",
                        parameters.Select(p =>
                            $"| `{p.Name.Replace("|", "\\|")}` | {EscapeMarkdown(p.Description)} |\n"
                        )
                    );
            if (CommandExamples.Find(command) is { Count: > 0 } examples)
                text.Append($"\n```sh\n{string.Join('\n', examples)}\n```\n");
        }

        GeneratedFile.AssertIsCurrent("docs/commands.md", text.ToString());
    }

    [Fact]
    public void The_manual_page_is_current()
    {
        var text = new StringBuilder(
            $".\\\" {Notice}\n.TH GANTRY 1\n.SH NAME\ngantry \\- {_root.Description}\n.SH COMMANDS\n"
        );
        foreach (var command in Flatten(_root))
        {
            text.Append($".SS {EscapeRoff(FormatUsage(command))}\n{EscapeRoff(command.Description)}.\n");
            foreach (var (name, description) in ListParameters(command))
                text.Append($".TP\n.B {EscapeRoff(name)}\n{EscapeRoff(description)}\n");
            foreach (var example in CommandExamples.Find(command))
                text.Append($".PP\nExample: {EscapeRoff(example)}\n");
        }

        GeneratedFile.AssertIsCurrent("packaging/man/gantry.1", text.ToString());
    }

    [Fact]
    public void The_settings_reference_is_current()
    {
        var text = new StringBuilder(
            $"""
            # Settings

            <!-- {Notice} -->

            A server or worker reads each setting from its flag, then from its environment variable, then from the
            configuration file. The file is `{ServerConfigFile.DefaultPath}`, or the one given with `--config`. Its keys are the
            flag names without the leading dashes.

            For settings of the whole cluster, see [gantry cluster update](commands.md#gantry-cluster-update).

            """
        );
        foreach (var command in _root.Subcommands.Where(command => command.Name is "server" or "worker"))
        {
            text.Append($"\n## {command.GetFullName()}\n\n| Flag | Variable | Description |\n|---|---|---|\n");
            foreach (
                var option in command.Options.Where(option =>
                    !option.Hidden
                    && option.Name is not ("--config" or "--restore" or "--recovery-key-file" or "--as-copy")
                )
            )
                text.Append(
                    $"| `{option.Name}` | `{LayeredConfiguration.GetVariableName(option)}` | {EscapeMarkdown(option.Description)} |\n"
                );
        }

        GeneratedFile.AssertIsCurrent("docs/settings.md", text.ToString());
    }

    private static IEnumerable<Command> Flatten(Command command) =>
        command.Subcommands.Where(child => !child.Hidden).SelectMany(Flatten).Prepend(command);

    private static string FormatUsage(Command command) =>
        string.Join(
            ' ',
            [
                command.GetFullName(),
                command.Action is null ? "COMMAND" : "[options]",
                .. command.Arguments.Select(FormatArgument),
            ]
        );

    private static string FormatArgument(Argument argument)
    {
        var name = argument.Arity.MaximumNumberOfValues > 1 ? $"{argument.Name}..." : argument.Name;
        return argument.Arity.MinimumNumberOfValues == 0 ? $"[{name}]" : name;
    }

    private static List<(string Name, string? Description)> ListParameters(Command command) =>
        [
            .. command.Arguments.Select(argument => (argument.Name, argument.Description)),
            .. command
                .Options.Where(option => !option.Hidden)
                .Select(option =>
                    (
                        $"{string.Join(", ", option.Aliases.Prepend(option.Name))} {option.HelpName}".TrimEnd(),
                        option.Description
                    )
                ),
        ];

    private static string? EscapeMarkdown(string? text) =>
        text?.Replace("|", "\\|").Replace("<", "&lt;").Replace("*", "\\*");

    private static string EscapeRoff(string? text) => $"\\&{text?.Replace("\\", "\\e").Replace("-", "\\-")}";
}
