using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Services;

namespace Gantry.Cli.Commands.Apps.Services;

/// <summary>Defines the table that lists services.</summary>
internal static class ServiceTableDefinition
{
    public static TableDefinition<ServiceItem> Create() =>
        new(
            ApiJsonContext.Default.ServiceItem,
            service => service.Id.ToString(),
            service => service.FullName,
            [
                new("ID", (service, cell) => cell.FormatId(service.Id.ToString())),
                new("NAME", (service, _) => service.FullName),
                new("MODE", (service, _) => FormatMode(service)),
                new("REPLICAS", (service, _) => FormatReplicas(service)),
                new("IMAGE", (service, _) => service.Image),
                new("PORTS", (service, _) => string.Join(", ", service.Ports)),
                new("STATE", FormatState),
                new("REVISION", (service, _) => $"{service.Revision}", IsWide: true),
                new("OVERRIDES", (service, _) => string.Join("; ", service.Overrides), IsWide: true),
                new("UPDATED", (service, cell) => AgeFormatter.FormatAgo(cell.Now, service.UpdatedAt), IsWide: true),
            ],
            new Dictionary<string, FilterKeyDefinition<ServiceItem>>
            {
                ["id"] = new(service => [service.Id.ToString()], FilterMatchMode.Beginning),
                ["name"] = new(service => [service.FullName, service.Name], FilterMatchMode.Part),
                ["stack"] = new(service => [service.Stack]),
                ["mode"] = new(service => [FormatMode(service)]),
                ["state"] = new(service => [service.State]),
                ["image"] = new(service => [service.Image, ImageReferenceParser.GetRepository(service.Image)]),
                ["label"] = new(service => LabelFormatter.GetFilterValues(service.Spec.Labels)),
            }
        )
        {
            OptionalColumns = ["ID", "MODE"],
        };

    private static string FormatReplicas(ServiceItem service) =>
        $"{service.InService}/{service.Wanted}"
        + (
            service.Spec.Autoscale is not { } policy ? ""
            : service.Overrides.Any(text => text.StartsWith("replicas ", StringComparison.Ordinal)) ? " (auto paused)"
            : $" (auto {policy.Min}-{policy.Max})"
        );

    private static string FormatMode(ServiceItem service) =>
        (service.Mode.IsGlobal ? "global" : "replicated") + (service.Mode.IsJob ? " job" : "");

    private static string FormatState(ServiceItem service, TableCellContext<ServiceItem> cell)
    {
        var overridden = service.Overrides.Count > 0 ? " (overridden)" : "";
        return service.Blocked is { } blocked
            ? $"{service.State}{overridden}: {cell.Truncate(blocked, 60)}"
            : service.State + overridden;
    }
}
