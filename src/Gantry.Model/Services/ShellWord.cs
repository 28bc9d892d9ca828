namespace Gantry.Model.Services;

/// <summary>Writes text for a POSIX shell.</summary>
public static class ShellWord
{
    /// <summary>Returns one word, in which the shell expands nothing.</summary>
    public static string Quote(string text) => $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
