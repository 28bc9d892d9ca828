using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Nodes;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary>Defines the table that lists join tokens.</summary>
internal static class JoinTokenTableDefinition
{
    public static TableDefinition<JoinTokenItem> Create() =>
        new(
            ApiJsonContext.Default.JoinTokenItem,
            token => token.Id.ToString(),
            token => token.Id.ToString(),
            [
                new("ID", (token, cell) => cell.FormatId(token.Id.ToString())),
                new("ROLE", (token, _) => token.Role == NodeRole.Worker ? "worker" : "manager"),
                new("USES LEFT", (token, _) => $"{token.UsesLeft}"),
                new("EXPIRES", (token, cell) =>
                    token.ExpiresAt > cell.Now
                        ? $"in {AgeFormatter.FormatShort(token.ExpiresAt - cell.Now)}"
                        : AgeFormatter.FormatAgo(cell.Now, token.ExpiresAt)
                ),
                new("CREATED", (token, cell) => AgeFormatter.FormatAgo(cell.Now, token.CreatedAt)),
                new("BY", (token, _) => token.CreatedBy),
            ],
            new Dictionary<string, FilterKeyDefinition<JoinTokenItem>>
            {
                ["id"] = new(token => [token.Id.ToString()], FilterMatchMode.Beginning),
                ["label"] = new(token => LabelFormatter.GetFilterValues(token.Labels)),
            }
        );
}
