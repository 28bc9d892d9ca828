using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Observe.Events;

/// <summary>Defines the table that lists events.</summary>
internal static class EventTableDefinition
{
    /// <param name="names">
    /// Names of nodes and tasks, for which events have only ids; null if no filter needs them.
    /// </param>
    public static TableDefinition<EventItem> Create(EventObjectNameResolver? names = null) =>
        new(
            ApiJsonContext.Default.EventItem,
            item => item.Revision,
            item => item.Event.Type,
            [
                new("TIME", (item, _) => FormatTime(item.Event.At)),
                new("TYPE", (item, _) => item.Event.Type),
                new("SUBJECT", (item, cell) => FormatSubject(item, cell)),
                new("MESSAGE", (item, _) => item.Event.Message),
                new("BY", (item, _) => item.Event.Actor ?? "", IsWide: true),
                new("FROM", (item, _) => item.Event.Address ?? "", IsWide: true),
                new("REVISION", (item, _) => item.Revision, IsWide: true),
            ],
            new Dictionary<string, FilterKeyDefinition<EventItem>>
            {
                ["type"] = new(item => [item.Event.Type], FilterMatchMode.Beginning),
                ["stack"] = new(item => [item.Event.Stack ?? ""]),
                ["service"] = new(item => [item.Event.Service ?? "", $"{item.Event.Stack}_{item.Event.Service}"]),
                ["task"] = new(item => names?.GetTaskNames(item.Event) ?? [])
                {
                    Id = item => item.Event.TaskId?.ToString(),
                },
                ["node"] = new(item => names?.GetNodeNames(item.Event) ?? [])
                {
                    Id = item => item.Event.NodeId?.ToString(),
                },
                ["actor"] = new(item => [item.Event.Actor ?? ""]),
            }
        );

    public static string FormatTime(DateTimeOffset timestamp) => $"{timestamp.UtcDateTime:yyyy-MM-ddTHH:mm:ss.fffZ}";

    private static string FormatSubject(EventItem item, TableCellContext<EventItem> cell)
    {
        var service = item.Event is { Stack: { } stack, Service: { } name }
            ? $"{stack}_{name}"
            : item.Event.Stack ?? item.Event.Service;
        var id = item.Event.TaskId?.ToString() ?? item.Event.NodeId?.ToString();
        return string.Join(
            ' ',
            new[] { service, id is null ? null : cell.FormatId(id) }.Where(part => part is not null)
        );
    }
}
