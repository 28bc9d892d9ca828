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

    /// <summary>Prints the effects as notes, beside the output that the command has of its own.</summary>
    public static async Task PrintIfDryRunAsync(CommandContext context, ApiRequest change, CancellationToken ct)
    {
        if (context.IsDryRun && !context.IsQuiet)
            Write((await context.Api.CallAsync(change.AsReview(), ct)).Effects, context.Printer.WriteNote);
    }

    /// <exception cref="CliException">The server would refuse the change.</exception>
    public static async Task PrintAsync(CommandContext context, ApiRequest change, CancellationToken ct) =>
        Print(context, (await context.Api.CallAsync(change.AsReview(), ct)).Effects);

    /// <summary>Prints the plans and the effects of some changes and asks, unless the user has agreed with <c>--yes</c>.</summary>
    /// <inheritdoc cref="ConfirmationPrompt.ConfirmAsync(Printer, string, CancellationToken)"/>
    public static async Task<bool> ConfirmAsync(
        CommandContext context,
        IEnumerable<ApiRequest> changes,
        string question,
        CancellationToken ct
    )
    {
        if (context.Get(context.Common.Yes))
            return true;

        foreach (var change in changes)
        {
            var review = await context.Api.CallAsync(change.AsReview(), ct);
            if (review.Change is { } plan && context.Printer.IsTerminal)
                StackChangePlanFormatter.Print(context, plan);
            Print(context, review.Effects);
        }

        return await ConfirmationPrompt.ConfirmAsync(context.Printer, question, ct);
    }

    /// <summary>Prints those of a dry run as its output, and the others as notes.</summary>
    public static void Print(CommandContext context, IEnumerable<string> effects) =>
        Write(effects, context.IsDryRun ? context.Printer.WriteLine : context.Printer.WriteNote);

    private static void Write(IEnumerable<string> effects, Action<string> writeLine)
    {
        foreach (var effect in effects)
            writeLine(TerminalTextSanitizer.Sanitize(effect));
    }
}
