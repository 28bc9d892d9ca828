using Gantry.Cli.Output;
using Gantry.Client;

namespace Gantry.Cli.Commands;

/// <summary>Prints what the server says that a change would do, in the words that the web UI shows.</summary>
internal static class EffectPrinter
{
    /// <summary>Prints the effects: those of a dry run as its output, and the others as notes.</summary>
    /// <exception cref="CliException">The server would refuse the change.</exception>
    public static async Task PrintEffectsAsync(this CommandContext context, ApiRequest change, CancellationToken ct) =>
        context.PrintEffects((await context.Api.CallAsync(change.AsReview(), ct)).Effects);

    public static void PrintEffects(this CommandContext context, IEnumerable<string> effects)
    {
        foreach (var effect in effects)
        {
            if (context.IsDryRun)
                context.Printer.WriteLine(effect);
            else
                context.Printer.WriteNote(effect);
        }
    }

    /// <summary>Prints the effects of some changes and asks, unless the user has agreed with <c>--yes</c>.</summary>
    public static async Task<bool> ConfirmEffectsAsync(
        this CommandContext context,
        IEnumerable<ApiRequest> changes,
        string question,
        CancellationToken ct
    )
    {
        if (context.Get(context.Common.Yes))
            return true;

        foreach (var change in changes)
            await context.PrintEffectsAsync(change, ct);
        return await ConfirmationPrompt.ConfirmAsync(context.Printer, question, ct);
    }
}
