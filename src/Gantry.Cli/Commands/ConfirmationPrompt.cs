using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands;

/// <summary>Asks for confirmation before data is lost. Without a terminal, <c>--yes</c> is required.</summary>
internal static class ConfirmationPrompt
{
    /// <param name="preview">The change to confirm; null if the question is complete without it.</param>
    /// <returns>False if the user answered no.</returns>
    /// <exception cref="CliException">There is no terminal to ask on.</exception>
    public static Task<bool> ConfirmAsync(
        CommandContext context,
        StackChangeResponse? preview,
        string question,
        CancellationToken ct
    )
    {
        if (preview is not null && context.Printer.IsTerminal)
            StackChangePlanFormatter.Print(context, preview);
        return ConfirmAsync(context.Printer, question, ct);
    }

    /// <inheritdoc cref="ConfirmAsync(CommandContext, StackChangeResponse?, string, CancellationToken)"/>
    public static async Task<bool> ConfirmAsync(Printer printer, string question, CancellationToken ct)
    {
        if (!printer.Environment.InIsTerminal || !printer.IsTerminal)
            throw CliException.CreateUsageError(
                $"{question} Cannot ask for confirmation without a terminal.",
                "Confirm with --yes."
            );
        if (await printer.ConfirmAsync(question, ct))
            return true;
        printer.WriteNote("Cancelled. Nothing was changed.");
        return false;
    }
}
