using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Sources;

namespace Gantry.Cli.Commands;

/// <summary>Offers to let the only node of a cluster build. <c>--yes</c> is no answer.</summary>
internal static class BuilderPrompt
{
    /// <returns>Whether the node has got its label.</returns>
    public static async Task<bool> TryLabelAsync(CommandContext context, CancellationToken ct)
    {
        if (await ListNodesAsync(context, ct) is not [var node])
            return false;

        var question =
            $"The repository has an image to build, and no node may build. {ClusterBuild.Consent} Let node {node.Name} build?";
        if (!await context.Printer.ConfirmAsync(question, ct))
            return false;

        var update = new NodeUpdateRequest(
            LabelAdd: new Dictionary<string, string> { [ClusterBuild.NodeLabel] = "true" }
        );
        await context.Api.CallAsync(NodeApi.Update.Bind(node.Name, update), ct);
        return true;
    }

    private static async Task<IReadOnlyList<NodeItem>> ListNodesAsync(CommandContext context, CancellationToken ct)
    {
        try
        {
            return (await context.Api.CallAsync(NodeApi.List, ct)).Items;
        }
        catch (CliException ex) when (ex.Code == "forbidden")
        {
            // The refusal says whom to ask.
            return [];
        }
    }
}
