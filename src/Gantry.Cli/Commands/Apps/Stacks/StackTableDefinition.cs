using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary>Defines the table that lists stacks.</summary>
internal static class StackTableDefinition
{
    public static TableDefinition<StackItem> Create() =>
        new(
            ApiJsonContext.Default.StackItem,
            stack => stack.Name,
            stack => stack.Name,
            [
                new("NAME", (stack, _) => stack.Name),
                new("SERVICES", (stack, _) => $"{stack.Services}"),
                new("TASKS", (stack, _) => $"{stack.InService}/{stack.Wanted}"),
                new("STATE", (stack, _) => stack.State),
                new("REVISION", (stack, _) => $"{stack.Revision}"),
                new("UPDATED", (stack, cell) => AgeFormatter.FormatAgo(cell.Now, stack.UpdatedAt)),
                new("BY", (stack, _) => stack.UpdatedBy, IsWide: true),
                new("DEPLOYMENT", (stack, cell) => cell.FormatId(stack.DeploymentId ?? "-"), IsWide: true),
            ],
            new Dictionary<string, FilterKeyDefinition<StackItem>>
            {
                ["label"] = new(stack => LabelFormatter.GetFilterValues(stack.Labels)),
                ["name"] = new(stack => [stack.Name], FilterMatchMode.Part),
                ["state"] = new(stack => [stack.State]),
            }
        );
}
