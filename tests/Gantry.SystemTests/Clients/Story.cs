using System.Text;

namespace Gantry.SystemTests.Clients;

/// <summary>
/// A file of commands and their expected output. Unindented lines are <c>stack NAME</c> (a name that is randomized in
/// each run), <c>write FILE</c> with its content indented below, <c># a remark</c>, or <c>$ a command line</c>.
/// Indented below a command are its output on pipes, <c>stderr:</c>, <c>terminal:</c> if that output differs (only the
/// coloured lines if only colours differ), and any non-zero exit code.
/// </summary>
internal sealed record Story(IReadOnlyList<StoryStep> Steps)
{
    private const string Indent = "  ";

    public IEnumerable<string> Stacks => Steps.Where(s => s.Kind == StoryStepKind.Stack).Select(s => s.Text);

    public static Story Parse(string text)
    {
        var steps = new List<StoryStep>();
        var body = new List<string>();
        foreach (var line in text.TrimEnd('\n').Split('\n'))
        {
            if (ParseStep(line) is { } step)
            {
                Close();
                steps.Add(step);
            }
            else if (line.Length == 0 || line.StartsWith(Indent, StringComparison.Ordinal))
            {
                body.Add(line.Length == 0 ? line : line[Indent.Length..]);
            }
        }

        Close();
        return new Story(steps);

        void Close()
        {
            if (steps is [.., { Kind: StoryStepKind.Write } last])
                steps[^1] = last with { Body = string.Join('\n', body).Trim('\n') + "\n" };
            body.Clear();
        }
    }

    /// <param name="pipes">The output of each command on pipes, in order.</param>
    /// <param name="terminals">The same on a terminal.</param>
    public string Render(IReadOnlyList<Said> pipes, IReadOnlyList<Said> terminals)
    {
        var reported = new StringBuilder();
        var command = 0;
        StoryStepKind? before = null;
        foreach (var step in Steps)
        {
            // Keep a remark together with the command that follows it.
            if (
                before is not (null or StoryStepKind.Remark)
                || (before is StoryStepKind.Remark && step.Kind is StoryStepKind.Stack)
            )
                reported.Append('\n');
            reported.Append(step.Line).Append('\n');
            if (step.Kind == StoryStepKind.Write)
                Append(reported, step.Body.TrimEnd('\n'));
            else if (step.Kind == StoryStepKind.Command)
                Append(reported, pipes[command], terminals[command++]);
            before = step.Kind;
        }

        return reported.ToString();
    }

    /// <summary>Renders the story as documentation: remarks as text, with the terminal output.</summary>
    public string AsMarkdown(IReadOnlyList<Said> terminals)
    {
        var text = new StringBuilder();
        var command = 0;
        foreach (var step in Steps)
        {
            if (step.Kind == StoryStepKind.Remark)
                text.Append(step.Text).Append('\n');
            else if (step.Kind == StoryStepKind.Command)
                text.Append("\n```console\n")
                    .Append(step.Line)
                    .Append('\n')
                    .Append(Screen.WithoutColours(terminals[command++].Out))
                    .Append("\n```\n\n");
        }

        return text.ToString().TrimEnd('\n') + "\n";
    }

    private static void Append(StringBuilder reported, Said pipe, Said terminal)
    {
        if (pipe.Out.Length > 0)
            Append(reported, pipe.Out);
        if (pipe.Error.Length > 0)
            AppendPart(reported, "stderr:", pipe.Error);
        if (Screen.WithoutColours(terminal.Out) != pipe.Both)
            AppendPart(reported, "terminal:", terminal.Out);
        else if (terminal.Out != pipe.Both)
            AppendPart(
                reported,
                "terminal, the same in colours:",
                string.Join('\n', terminal.Out.Split('\n').Where(Screen.HasColours))
            );
        if (pipe.ExitCode != 0)
            reported.Append("exit code ").Append(pipe.ExitCode).Append('\n');
        if (terminal.ExitCode != pipe.ExitCode)
            reported.Append("terminal: exit code ").Append(terminal.ExitCode).Append('\n');
    }

    private static void AppendPart(StringBuilder reported, string label, string text)
    {
        reported.Append(label).Append('\n');
        Append(reported, text);
    }

    private static void Append(StringBuilder reported, string text)
    {
        foreach (var line in text.Split('\n'))
            reported.Append(line.Length == 0 ? "" : Indent + line).Append('\n');
    }

    private static StoryStep? ParseStep(string line) =>
        line.Split(' ', 2) switch
        {
            ["$", var command] => new StoryStep(StoryStepKind.Command, command, line),
            ["#", var remark] => new StoryStep(StoryStepKind.Remark, remark, line),
            ["#"] => new StoryStep(StoryStepKind.Remark, "", line),
            ["stack", var name] => new StoryStep(StoryStepKind.Stack, name, line),
            ["write", var file] => new StoryStep(StoryStepKind.Write, file, line),
            _ => null,
        };
}
