using Gantry.Cli.Output;

namespace Gantry.Cli.Commands;

/// <summary>Asks for values that are not given as arguments.</summary>
internal static class MissingArgumentPrompt
{
    /// <param name="option">The option to use when there is no terminal.</param>
    public static async Task<string> ReadTextAsync(
        CommandContext context,
        string question,
        string option,
        CancellationToken ct
    )
    {
        if (!context.Environment.InIsTerminal)
            throw CliException.CreateUsageError("Cannot ask for this value without a terminal.", $"Use {option}.");
        context.Printer.WriteRaw(question);
        context.Printer.Flush();
        return await context.Printer.ReadLineAsync(ct) ?? "";
    }

    /// <summary>Like <see cref="ReadTextAsync"/>, without showing what is typed.</summary>
    public static async Task<string> ReadSecretAsync(
        CommandContext context,
        string question,
        string option,
        CancellationToken ct
    )
    {
        using var hidden = context.Environment.InIsTerminal ? Terminal.HideTyping(Terminal.StandardInput) : null;
        var secret = await ReadTextAsync(context, question, option, ct);
        context.Printer.WriteLine();
        return secret;
    }

    /// <summary>Reads a secret from standard input, or asks for it with <see cref="ReadSecretAsync"/>.</summary>
    /// <param name="fromInput">Whether <paramref name="option"/> was given.</param>
    /// <returns>One line; empty at the end of the input.</returns>
    public static async Task<string> ReadOrAskSecretAsync(
        CommandContext context,
        bool fromInput,
        string question,
        string option,
        CancellationToken ct
    ) =>
        fromInput
            ? await context.Printer.ReadLineAsync(ct) ?? ""
            : await ReadSecretAsync(context, question, option, ct);
}
