using Gantry.Model.Api;
using Gantry.Model.Conditions;

namespace Gantry.Web.Parts;

/// <summary>Adds what only <c>gantry status</c> knows to the live state of stacks and services.</summary>
public static class StatusReportExtensions
{
    public static StackStatus? Find(this StatusReport? report, string stack) =>
        report?.Stacks.FirstOrDefault(status => status.Stack == stack);

    /// <summary>Returns the service that a form offers first: one that answers requests, and not one that keeps data.</summary>
    public static string? FindFrontService(this StackStatus stack) =>
        stack
            .Services.OrderBy(service => service.Urls.Count == 0)
            .ThenBy(service => service.BackupSchedule is not null)
            .ThenBy(service => service.Ports.Count == 0)
            .FirstOrDefault()
            ?.Name;

    /// <summary>Returns the state of a stack, with <c>failing</c> for one whose requests fail.</summary>
    public static string FormatState(this StatusReport? report, StackItem stack) =>
        report.ListFailingSites().Any(condition => condition.Stack == stack.Name) ? "failing" : stack.State;

    /// <summary>Returns the state of a service, with <c>failing</c> for one whose requests fail.</summary>
    public static string FormatState(this StatusReport? report, Client.ServiceSummary service) =>
        service.InService > 0 && report.ListFailingSites().Any(condition => condition.Subject == service.FullName)
            ? "failing"
            : ObjectStateFormatter.FormatServiceState(service.State, service.InService);

    private static IEnumerable<Condition> ListFailingSites(this StatusReport? report) =>
        (report?.Conditions ?? []).Where(condition => condition.Type == ConditionType.RequestsFailing);
}
