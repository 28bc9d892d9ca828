using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Sources;

namespace Gantry.Cli.Commands;

/// <summary>Asks which side of a conflict in a writable relative mount is right. <c>--yes</c> is no answer.</summary>
internal static class FileConflictPrompt
{
    /// <summary>Sends a change. In a terminal, it asks about each conflict and a missing builder, and sends the change again.</summary>
    /// <exception cref="CliException">The change was refused.</exception>
    public static async Task<T> CallAsync<T>(
        CommandContext context,
        ApiRequest<T> change,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        var mayAsk = context.Environment.InIsTerminal && context.Printer.IsTerminal && !context.Get(context.Common.Yes);
        while (true)
        {
            try
            {
                return await context.Api.CallAsync(context.WithAnswers(change), timeout, ct);
            }
            catch (CliException ex) when (mayAsk && ex.Code == ClusterBuild.NoBuilderCode)
            {
                if (!await BuilderPrompt.TryLabelAsync(context, ct))
                    throw;
            }
            catch (CliException ex) when (mayAsk && ex.FileConflicts is [var conflict, ..])
            {
                if (await AskAsync(context, conflict, ct) is not { } answer)
                    throw;
                context.FileAnswers.RemoveAll(other => other.Path == answer.Path && answer.Kind == FileAnswer.Data);
                context.FileAnswers.Add(answer);
            }
        }
    }

    private static async Task<FileAnswer?> AskAsync(CommandContext context, FileConflict conflict, CancellationToken ct)
    {
        var output = context.Environment.Out;
        foreach (
            var line in conflict
                .Answers.Select(answer => $"  {answer.Kind, -8} {answer.Describe()}")
                .Prepend(conflict.Message)
        )
            await output.WriteLineAsync(TerminalTextSanitizer.Sanitize(line));
        await output.WriteAsync("Type an answer, or press Enter to cancel: ");
        await output.FlushAsync(ct);
        var typed = (await context.Printer.ReadLineAsync(ct))?.Trim();
        return conflict.Answers.FirstOrDefault(answer => answer.Kind == typed);
    }
}
