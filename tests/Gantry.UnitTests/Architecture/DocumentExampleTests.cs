using System.CommandLine;
using System.Text.RegularExpressions;
using Gantry.Cli;
using Gantry.Cli.Commands;
using Gantry.Cli.Commands.Apps.Tasks;
using Gantry.Compose;
using Gantry.Compose.Reading;
using Gantry.Testing.Cli;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Architecture;

/// <summary>Parses the commands and compose files that the documents and the messages show. System tests run the tutorials.</summary>
public sealed partial class DocumentExampleTests
{
    /// <summary>An example lacks the other files of its project, and the images that a deploy builds.</summary>
    private static readonly string[] ProblemsOfExcerpts = ["no_image", "file_missing"];

    private readonly RootCommand _root = CommandTree.Create(
        new CliRun().CreateEnvironment(Stream.Null, Stream.Null),
        MachineCommands.AddTo,
        new CompletionNameProvider()
    );

    [Fact]
    public void Each_command_in_a_code_block_parses()
    {
        var commands = ListBlocks("sh")
            .SelectMany(block =>
                Find(ShellCommand(), block.Text.Replace("\\\n", " ", StringComparison.Ordinal))
                    .Select(command => (block.File, Command: command))
            )
            .ToList();

        Assert.True(commands.Count > 100);
        AssertNone(commands.Select(found => Describe(found.File, found.Command, FindParseError(found.Command))));
    }

    [Fact]
    public void Each_command_in_a_sentence_or_a_message_has_only_subcommands_and_options_that_exist()
    {
        var sources = Directory
            .EnumerateFiles(Path.Combine(SourceTreeTests.Root(), "src"), "*", SearchOption.AllDirectories)
            .Where(file => Path.GetExtension(file) is ".cs" or ".razor");
        var commands = ListDocuments()
            .Concat(sources)
            .SelectMany(file =>
                Find(QuotedCommand(), File.ReadAllText(file)).Select(command => (File: file, Command: command))
            )
            .ToList();

        Assert.True(commands.Count > 100);
        AssertNone(commands.Select(found => Describe(found.File, found.Command, FindUnknownWord(found.Command))));
    }

    [Fact]
    public void Each_compose_example_is_valid()
    {
        var examples = ListBlocks("yaml").ToList();

        Assert.NotEmpty(examples);
        AssertNone(
            examples.SelectMany(example =>
                ReadCompose(example.Text)
                    .Problems()
                    .Where(problem =>
                        problem.Severity == ProblemSeverity.Error && !ProblemsOfExcerpts.Contains(problem.Code)
                    )
                    .Select(problem => Describe(example.File, problem.Code, problem.Message))
            )
        );
    }

    [Theory]
    [InlineData("gantry ingress certs", "certs")]
    [InlineData("gantry volume move shop_data --too two", "--too")]
    public void A_wrong_example_is_found(string command, string word)
    {
        Assert.Equal(word, FindUnknownWord(command));
        Assert.NotNull(FindParseError(command));
    }

    private static ComposeReadResult ReadCompose(string example)
    {
        var text = example.Replace("${GANTRY_PREVIEW_HOST}", "preview.example.com", StringComparison.Ordinal);
        return TopLevelKey().IsMatch(text) ? ComposeText.Read(text) : ComposeText.Web(text);
    }

    private static IEnumerable<string> ListDocuments()
    {
        var root = SourceTreeTests.Root();
        return Directory
            .EnumerateFiles(root, "*.md")
            .Concat(Directory.EnumerateFiles(Path.Combine(root, "docs"), "*.md"))
            .Concat(Directory.EnumerateFiles(Path.Combine(root, "samples"), "README.md", SearchOption.AllDirectories));
    }

    private static IEnumerable<(string File, string Text)> ListBlocks(string language) =>
        ListDocuments()
            .SelectMany(file =>
                File.ReadAllText(file).Split($"```{language}\n").Skip(1).Select(rest => (file, rest.Split("```")[0]))
            );

    private static IEnumerable<string> Find(Regex regex, string text) =>
        regex.Matches(text).Select(match => match.Groups["command"].Value.Trim());

    private static string[] SplitWords(string command) =>
        [.. Word().Matches(command).Skip(1).Select(word => word.Value.Trim('"', '\''))];

    private static string? Describe(string file, string example, string? problem) =>
        problem is null ? null : $"{Path.GetFileName(file)}: {example}: {problem}";

    private static void AssertNone(IEnumerable<string?> problems) =>
        Assert.True(problems.All(problem => problem is null), string.Join('\n', problems.OfType<string>()));

    private string? FindParseError(string command)
    {
        var result = _root.Parse(ExecArgumentSplitter.InsertSeparator(SplitWords(command), _root));
        return result.Errors is [var error, ..] ? error.Message : FindUnknownWord(command);
    }

    /// <summary>Such a command may lack arguments, or have placeholders.</summary>
    private string? FindUnknownWord(string text)
    {
        List<Command> path = [_root];
        var words = ExecArgumentSplitter.InsertSeparator(SplitWords(text), _root).TakeWhile(word => word != "--");
        var hasOption = false;
        foreach (var word in words.Select(word => word.Split('=')[0]))
        {
            var command = path[^1];
            if (
                command.Subcommands.FirstOrDefault(inner => inner.Name == word || inner.Aliases.Contains(word)) is
                { } subcommand
            )
                path.Add(subcommand);
            else if (LongOption().IsMatch(word))
            {
                if (!HasOption(path, word))
                    return word;
                hasOption = true;
            }
            else if (word.StartsWith('-') || word.Contains('{', StringComparison.Ordinal))
                return null;
            else if (!hasOption && IsGroup(command))
                return word.All(char.IsAsciiLetterLower) ? word : null;
        }

        return null;
    }

    private static bool IsGroup(Command command) => command.Subcommands.Count > 0 && command.Arguments.Count == 0;

    private static bool HasOption(List<Command> path, string name) =>
        path.SelectMany(command => command.Options.Where(option => option.Recursive || command == path[^1]))
            .Any(option => option.Name == name || option.Aliases.Contains(name));

    // Up to a comment, a redirection or the next command, except inside quotes.
    [GeneratedRegex(
        """(?:^ *|\$\(|\| |&& |; |sudo )(?<command>gantry(?: +(?:"[^"]*"|'[^']*'|\$\([^)]*\)|[^\s"'#|&;<>)])+)+)""",
        RegexOptions.Multiline
    )]
    private static partial Regex ShellCommand();

    [GeneratedRegex("""(?:['`]|<c>|<code>|: )(?<command>gantry [a-z][^'`"<\n]*)(?:['`"]|</)""")]
    private static partial Regex QuotedCommand();

    [GeneratedRegex("""(?:"[^"]*"|'[^']*'|\$\([^)]*\)|\S)+""")]
    private static partial Regex Word();

    [GeneratedRegex("^--[a-z0-9-]+$")]
    private static partial Regex LongOption();

    [GeneratedRegex("^services:", RegexOptions.Multiline)]
    private static partial Regex TopLevelKey();
}
