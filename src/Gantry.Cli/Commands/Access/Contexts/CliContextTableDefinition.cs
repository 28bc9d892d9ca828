using Gantry.Cli.Output;

namespace Gantry.Cli.Commands.Access.Contexts;

/// <summary>Defines the table that lists CLI contexts.</summary>
internal static class CliContextTableDefinition
{
    public static TableDefinition<CliContextItem> Create() =>
        new(
            CliJsonContext.Default.CliContextItem,
            context => context.Name,
            context => context.Name,
            [
                new("NAME", (context, _) => context.Name + (context.IsCurrent ? " *" : "")),
                new("ADDRESSES", (context, _) => string.Join(", ", context.Addresses)),
                new("TOKEN", (context, _) => context.HasToken ? "yes" : "no"),
                new("CA", (context, _) => context.HasCertificateAuthority ? "yes" : "no"),
            ],
            new Dictionary<string, FilterKeyDefinition<CliContextItem>>
            {
                ["name"] = new(context => [context.Name], FilterMatchMode.Part),
            }
        );
}
