using Gantry.Cli.Output;

namespace Gantry.Cli.Commands;

/// <summary>Asks for values that are not given as arguments.</summary>
internal static class MissingArgumentPrompt
{
    /// <param name="option">The option to use when there is no terminal.</param>
    public static async Task<string> ReadTextAsync(CommandContext session, string question, string option, CancellationToken ct)
    {
        if (!session.Environment.InIsTerminal)
            throw CliException.CreateUsageError("Cannot ask for this value without a terminal.", $"Use {option}.");
        session.Printer.WriteRaw(question);
        session.Printer.Flush();
        return await session.Printer.ReadLineAsync(ct) ?? "";
    }

    /// <summary>Like <see cref="ReadTextAsync"/>, without showing what is typed.</summary>
    public static async Task<string> ReadSecretAsync(CommandContext session, string question, string option, CancellationToken ct)
    {
        using var hidden = session.Environment.InIsTerminal ? Terminal.HideTyping(Terminal.StandardInput) : null;
        var secret = await ReadTextAsync(session, question, option, ct);
        session.Printer.WriteLine();
        return secret;
    }
}
