using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Tasks;

/// <summary><c>gantry explain TASK|SERVICE</c></summary>
internal static class ExplainCommand
{
    public static Command Create(SharedArguments parts)
    {
        var subject = parts.CreateSubjectArgument("SERVICE|TASK", "Name or ID of a service or task");
        return new Command("explain", "Explain why a task or service is pending, restarting or unhealthy, and how to fix it")
            .With(subject, parts.Common.Output, parts.Common.Format)
            .WithAction(parts, async (session, ct) =>
            {
                var form = session.GetDocumentFormat();
                var explanation = await FetchAsync(session, session.Get(subject), ct);
                session.PrintDocument(form, explanation, explanation.Subject, static () => ApiJsonContext.Default.Explanation, e => ExplanationFormatter.Print(session.Printer, e));
                return ExitCode.Ok;
            });
    }

    private static async Task<Explanation> FetchAsync(CommandContext session, string subject, CancellationToken ct)
    {
        try
        {
            return await session.Api.GetAsync(ApiPathBuilder.Build("services", subject, "explanation"), ApiJsonContext.Default.Explanation, ct);
        }
        catch (CliException e) when (e.ExitCode == ExitCode.NotFound)
        {
            return await session.Api.GetAsync(ApiPathBuilder.Build("tasks", subject, "explanation"), ApiJsonContext.Default.Explanation, ct);
        }
    }
}
