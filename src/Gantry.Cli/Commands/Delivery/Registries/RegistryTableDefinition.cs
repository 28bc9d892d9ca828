using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Delivery.Registries;

/// <summary>Defines the table that lists registry logins.</summary>
internal static class RegistryTableDefinition
{
    public static TableDefinition<RegistryItem> Create() =>
        new(
            ApiJsonContext.Default.RegistryItem,
            registry => registry.Host,
            registry => registry.Host,
            [
                new("HOST", (registry, _) => registry.Host),
                new("USERNAME", (registry, _) => registry.Username),
                new("UPDATED", (registry, cell) => AgeFormatter.FormatAgo(cell.Now, registry.UpdatedAt)),
            ],
            new Dictionary<string, FilterKeyDefinition<RegistryItem>>
            {
                ["host"] = new(registry => [registry.Host]),
                ["label"] = new(registry => LabelFormatter.GetFilterValues(registry.Labels)),
            }
        );
}
