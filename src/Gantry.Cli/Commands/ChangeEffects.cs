using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands;

/// <summary>Prints what a change would do, in the server's words, which the web UI shows too.</summary>
internal static class ChangeEffects
{
    /// <summary>Sends a change. With <c>--dry-run</c>, it is only tried, and its effects are printed.</summary>
    public static async Task<T> SendAsync<T>(CommandContext context, ApiRequest<T> change, CancellationToken ct)
    {
        var response = await context.ChangeAsync(change, ct);
        await PrintIfDryRunAsync(context, change, ct);
        return response;
    }

    public static async Task PrintIfDryRunAsync(CommandContext context, ApiRequest change, CancellationToken ct)
    {
        if (context.IsDryRun && !context.IsQuiet)
            Print(context, await context.Api.CallAsync(change.AsReview(), ct));
    }

    /// <summary>Prints the plan and the effects of a change, and asks.</summary>
    /// <inheritdoc cref="ConfirmationPrompt.ConfirmAsync(Printer, string, CancellationToken)"/>
    public static async Task<bool> ConfirmAsync(
        CommandContext context,
        ApiRequest change,
        string question,
        CancellationToken ct
    )
    {
        var review = await context.Api.CallAsync(change.AsReview(), ct);
        if (context.Printer.IsTerminal)
        {
            if (review.Change is { } plan)
                StackChangePlanFormatter.Print(context, plan);
            Print(context, review);
        }

        return await ConfirmationPrompt.ConfirmAsync(context.Printer, question, ct);
    }

    private static void Print(CommandContext context, ChangeReview review)
    {
        foreach (var effect in review.Effects)
            context.Printer.WriteNote(TerminalTextSanitizer.Sanitize(effect));
    }
}
