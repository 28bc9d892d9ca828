using System.Runtime.CompilerServices;
using System.Text;
using Gantry.Model.Services;

namespace Gantry.Web.Actions;

/// <summary>A command for a shell, written as an interpolated string whose values are quoted.</summary>
/// <remarks>In <c>{name:NAME}</c>, the format stands for a value that the user has not typed yet.</remarks>
[InterpolatedStringHandler]
public sealed class CommandLine(int literalLength, int formattedCount)
{
    private const string PlainSymbols = "_-./:=@,+%";

    private readonly StringBuilder _text = new(literalLength + formattedCount);

    /// <summary>Returns an option for each value that is not empty, with a space before it.</summary>
    public static CommandLine Option(string name, params IEnumerable<string?> values) =>
        Verbatim(
            string.Concat(
                values.Where(value => !string.IsNullOrEmpty(value)).Select(value => $" {name} {Quote(value!)}")
            )
        );

    /// <summary>Returns each value with a space before it.</summary>
    public static CommandLine Arguments(IEnumerable<string> values) =>
        Verbatim(string.Concat(values.Select(value => $" {Quote(value)}")));

    /// <summary>Returns the words with a space before them, or nothing.</summary>
    public static CommandLine Flag(string words, bool isSet) => Verbatim(isSet ? $" {words}" : "");

    public static CommandLine Verbatim(string text)
    {
        var line = new CommandLine(text.Length, 0);
        line.AppendLiteral(text);
        return line;
    }

    public static string Format(CommandLine line) => line.ToString();

    public void AppendLiteral(string text) => _text.Append(text);

    public void AppendFormatted(CommandLine part) => _text.Append(part._text);

    public void AppendFormatted<T>(T value, string? format = null)
    {
        var text = $"{value}";
        _text.Append(text.Length == 0 && format is not null ? format : Quote(text));
    }

    public override string ToString() => _text.ToString();

    private static string Quote(string text)
    {
        var isPlain = text.Length > 0 && text.All(c => char.IsAsciiLetterOrDigit(c) || PlainSymbols.Contains(c));
        return isPlain ? text : ShellWord.Quote(text);
    }
}
