using Gantry.Model.Api;

namespace Gantry.Web.Parts;

/// <summary>Finds stacks and services in what <c>gantry status</c> reports.</summary>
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

    /// <returns>Null until the report has the service.</returns>
    public static string? FindState(this StatusReport? report, Client.ServiceSummary service) =>
        report.Find(service.Stack)?.Services.FirstOrDefault(status => status.Name == service.Name)?.DisplayState;
}
