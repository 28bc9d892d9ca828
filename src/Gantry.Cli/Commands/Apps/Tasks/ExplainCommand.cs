using System.CommandLine;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Tasks;

/// <summary><c>gantry explain TASK|SERVICE</c></summary>
internal static class ExplainCommand
{
    public static Command Create(SharedArguments shared)
    {
        var subject = shared.CreateSubjectArgument("SERVICE|TASK", "Name or ID of a service or task");
        return new Command("explain", "Explain why a service or task does not run, and how to fix it")
            .With(subject, shared.Common.Project.Name, shared.Common.Output, shared.Common.Format)
            .WithAction(shared, async (context, ct) =>
            {
                var format = context.GetDocumentFormat();
                var (target, name) = await new ProjectLocator(context, isChange: false).QualifyAsync(
                    context.Get(subject),
                    ct
                );
                var explanation = await FetchAsync(target, name, ct);
                context.PrintDocument(
                    format,
                    explanation,
                    explanation.Subject,
                    static () => ApiJsonContext.Default.Explanation,
                    e => ExplanationFormatter.Print(context.Printer, e)
                );
                return ExitCode.Ok;
            });
    }

    private static async Task<Explanation> FetchAsync(CommandContext context, string subject, CancellationToken ct)
    {
        try
        {
            return await context.Api.CallAsync(ServiceApi.Explain.Bind(subject), ct);
        }
        catch (CliException ex) when (ex.ExitCode == ExitCode.NotFound)
        {
            return await context.Api.CallAsync(TaskApi.Explain.Bind(subject), ct);
        }
    }
}
