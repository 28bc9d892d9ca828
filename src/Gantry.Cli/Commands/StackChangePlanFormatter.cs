using System.Collections.ObjectModel;
using System.Text.Json;
using Gantry.Cli.Output;
using Gantry.Compose.Writing;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands;

/// <summary>
/// Formats a plan for display: what is created, replaced, updated in place and removed, why, and on which node.
/// </summary>
internal static class StackChangePlanFormatter
{
    /// <summary>Prints the plan in the format of <c>-o</c>.</summary>
    public static void PrintAs(CommandContext context, StackChangeResponse response)
    {
        var format = context.GetOutputFormat();
        switch (format)
        {
            case OutputFormat.Json:
                context.Printer.WriteLine(JsonFormatter.Format(response, ApiJsonContext.Default.StackChangeResponse));
                break;
            case OutputFormat.JsonLines:
                context.Printer.WriteLine(
                    JsonFormatter.Format(response, ApiJsonContext.Default.StackChangeResponse, isIndented: false)
                );
                break;
            case OutputFormat.Yaml:
                context.Printer.WriteLine(YamlWriter.Format(response, ApiJsonContext.Default.StackChangeResponse));
                break;
            case OutputFormat.Names or OutputFormat.Ids:
                foreach (var service in response.Plan.Services.Where(s => s.Kind != PlannedChangeType.None))
                    context.Printer.WriteLine($"{response.Plan.Stack}_{service.Service}");
                break;
            case OutputFormat.Template { Text: { IsTable: false } template }:
                context.Printer.WriteLine(
                    template.Write(
                        ReadOnlyDictionary<string, string>.Empty,
                        JsonSerializer.SerializeToElement(response, ApiJsonContext.Default.StackChangeResponse)
                    )
                );
                break;
            case OutputFormat.Table table:
                Print(context, response, showsUnchanged: table.IsWide);
                break;
            default:
                throw CliException.CreateUsageError(
                    "A plan cannot be printed as a table.",
                    "Remove 'table' from --format, or use -o json to see all fields."
                );
        }
    }

    public static void Print(CommandContext context, StackChangeResponse response, bool showsUnchanged = false)
    {
        var (printer, plan) = (context.Printer, response.Plan);
        var from = plan.FromRevision == 0 ? "new" : $"revision {plan.FromRevision}";
        printer.WriteLine($"Stack {plan.Stack} ({from})");
        foreach (var service in plan.Services.Where(s => showsUnchanged || s.Kind != PlannedChangeType.None))
            PrintService(printer, service);
        PrintResources(printer, "network", plan.Networks, showsUnchanged);
        PrintResources(printer, "volume", plan.Volumes, showsUnchanged);
        if (plan.ChangesVariables)
            printer.WriteLine($"{FormatSymbol(printer, PlannedChangeType.Update)} stored variables");
        foreach (
            var warning in WarningSummary.Format(response.WarningGroups ?? [], context.Get(context.Common.Verbose))
        )
            printer.WriteWarningLine(warning);
        printer.WriteLine(FormatSummary(plan));
    }

    public static string FormatSummary(StackChangePlan plan)
    {
        if (plan.IsEmpty)
            return "No changes.";
        var kinds = plan
            .Services.Select(s => s.Kind)
            .Concat(plan.Networks.Select(n => n.Kind))
            .Concat(plan.Volumes.Select(v => v.Kind))
            .Append(plan.ChangesVariables ? PlannedChangeType.Update : PlannedChangeType.None)
            .ToList();
        return $"Plan: {Count(PlannedChangeType.Create)} to create, {Count(PlannedChangeType.Replace)} to replace, "
            + $"{Count(PlannedChangeType.Update)} to update in place, {Count(PlannedChangeType.Remove)} to remove.";

        int Count(PlannedChangeType kind) => kinds.Count(k => k == kind);
    }

    private static void PrintService(Printer printer, PlannedServiceChange service)
    {
        printer.WriteLine($"{FormatSymbol(printer, service.Kind)} service {service.Service}");
        foreach (var reason in service.Reasons)
            printer.WriteLine($"        {TerminalTextSanitizer.Sanitize(reason)}");
        if (service.MissingImage is { } image)
            printer.WriteLine(
                $"        image {TerminalTextSanitizer.Sanitize(image.Image)} ({ByteSizeFormatter.Format(image.Bytes)}) will be sent to {string.Join(", ", image.Nodes)}"
            );
        foreach (var task in service.Tasks.Where(t => t.Kind != PlannedChangeType.None))
            printer.WriteLine($"      {FormatSymbol(printer, task.Kind)} {FormatTaskLine(service, task)}");
    }

    private static string FormatTaskLine(PlannedServiceChange service, PlannedTaskChange task)
    {
        var name = task.Slot > 0 ? $"{service.Service}.{task.Slot}" : service.Service;
        if (task.Blocked is { } blocked)
            return $"{name} cannot be scheduled: {TerminalTextSanitizer.Sanitize(blocked)}";
        return (task.FromNode, task.Node) switch
        {
            ({ } from, { } to) when from != to => $"{name} from {from} to {to}",
            (_, { } to) => $"{name} on {to}",
            ({ } from, null) => $"{name} on {from}",
            _ => name,
        };
    }

    private static void PrintResources(
        Printer printer,
        string kind,
        IReadOnlyList<PlannedResourceChange> changes,
        bool showsUnchanged
    )
    {
        foreach (
            var change in changes.Where(c => showsUnchanged || c.Kind != PlannedChangeType.None || c.Note is not null)
        )
        {
            var note = change.Note is { } text ? $": {TerminalTextSanitizer.Sanitize(text)}" : "";
            printer.WriteLine($"{FormatSymbol(printer, change.Kind)} {kind} {change.Name}{note}");
        }
    }

    // Four characters wide, as in terraform: -/+ is a removal and a creation.
    private static string FormatSymbol(Printer printer, PlannedChangeType kind) =>
        kind switch
        {
            PlannedChangeType.Create => "  " + printer.Colorize("+", Colour.Green),
            PlannedChangeType.Replace => printer.Colorize("-/+", Colour.Yellow),
            PlannedChangeType.Update => "  " + printer.Colorize("~", Colour.Yellow),
            PlannedChangeType.Remove => "  " + printer.Colorize("-", Colour.Red),
            PlannedChangeType.None => "   ",
            PlannedChangeType.Unrecognized => "  ?",
            _ => throw new InvalidOperationException($"Unexpected type of change: {kind}."),
        };
}
