using Gantry.Model.Api;
using Gantry.Model.Nodes;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>Converts a join token to its API representation. Pure.</summary>
internal static class JoinTokenItemMapper
{
    public static JoinTokenItem ToItem(JoinToken token, DateTimeOffset now) =>
        new(token.Id, token.Role, token.UsesLeft, token.CreatedAt, token.ExpiresAt, token.CreatedBy, token.IsOpen(now))
        {
            Labels = token.Labels,
            Replaces = token.Replaces,
        };
}
