using System.Text;
using Gantry.Model.Api;

namespace Gantry.Cli.Output;

/// <summary>Writes all output for the user.</summary>
internal sealed class Printer(CliEnvironment environment)
{
    private readonly HashSet<string> _warned = [];

    public CliEnvironment Environment => environment;

    public bool IsTerminal => environment.OutIsTerminal;

    /// <summary>The columns of the terminal; null if the output is not one.</summary>
    public int? Width => IsTerminal ? environment.Columns() : null;

    public void WriteLine(string text = "")
    {
        environment.Out.Write(text);
        environment.Out.Write('\n');
    }

    /// <summary>Prints a table that fits the terminal. In a pipe, each row has one line.</summary>
    public void WriteTable(TextTable table)
    {
        foreach (var line in table.FormatLines(Width))
            WriteLine(line);
    }

    /// <summary>Writes text unchanged, for example a part of a redrawn screen.</summary>
    public void WriteRaw(string text) => environment.Out.Write(text);

    /// <summary>Flushes the output.</summary>
    public void Flush() => environment.Out.Flush();

    /// <summary>Prints information for the user that scripts need not parse.</summary>
    public void WriteNote(string text) => WriteErrorLine(text);

    /// <summary>
    /// Prints a warning, each text only once: a change would repeat the warnings of the plan that was confirmed.
    /// </summary>
    public void WriteWarning(string text)
    {
        if (_warned.Add(text))
            WriteErrorLine($"warning: {Indent(text, "  ")}");
    }

    /// <summary>Prints a warning as part of the output.</summary>
    public void WriteWarningLine(string text)
    {
        _warned.Add(text);
        WriteLine($"  {Colorize("!", Colour.Yellow)} {Indent(text, "    ")}");
    }

    // Keeps line breaks: a quoted line of a compose file has a caret below it, which only makes sense on a separate
    // line.
    private static string Indent(string text, string indent) =>
        string.Join($"\n{indent}", text.Split('\n').Select(TerminalTextSanitizer.Sanitize));

    public void WriteError(CliException problem)
    {
        FlushIfRead();
        WriteErrorLine($"error: {TerminalTextSanitizer.Sanitize(problem.Message)}");
        foreach (var detail in problem.Details)
            WriteErrorLine($"  {TerminalTextSanitizer.Sanitize(detail)}");
        if (problem.Hint is { } hint)
            WriteHint(hint);
    }

    /// <summary>Prints a suggestion for the next step.</summary>
    public void WriteHint(string text)
    {
        FlushIfRead();
        WriteErrorLine($"hint: {TerminalTextSanitizer.Sanitize(text)}");
    }

    public string Colorize(string text, Colour colour) =>
        environment.UsesColour && text.Length > 0 ? $"\e[{(int)colour}m{text}\e[0m" : text;

    /// <summary>Asks on the terminal; any answer but y or yes means no.</summary>
    public async Task<bool> ConfirmAsync(string question, CancellationToken ct)
    {
        await environment.Out.WriteAsync($"{question} [y/N] ");
        await environment.Out.FlushAsync(ct);
        var answer = await ReadLineAsync(ct);
        return answer?.Trim().ToLowerInvariant() is "y" or "yes";
    }

    /// <summary>Reads a line byte by byte, because the input after it belongs to another reader.</summary>
    /// <returns>Null at the end of input.</returns>
    public async Task<string?> ReadLineAsync(CancellationToken ct)
    {
        var line = new List<byte>();
        var one = new byte[1];
        while (await environment.In.ReadAsync(one, ct) == 1 && one[0] != (byte)'\n')
            line.Add(one[0]);
        return line.Count == 0 && one[0] != (byte)'\n' ? null : Encoding.UTF8.GetString([.. line]).TrimEnd('\r');
    }

    private void FlushIfRead()
    {
        try
        {
            environment.Out.Flush();
        }
        catch (Exception ex) when (ex is OutputClosedException or CliException)
        {
            // The error must still be reported, and this may be its cause.
        }
    }

    private void WriteErrorLine(string text)
    {
        try
        {
            environment.Error.Write($"{text}\n");
        }
        catch (Exception ex) when (ex is OutputClosedException or CliException)
        {
            // Nobody can read the message; the command and its exit code are not affected.
        }
    }
}
