using Gantry.Manager.Changes;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Services;
using Gantry.Wire;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>
/// Asks the nodes whether one of their programs listens on a port that a deploy would publish. The stack would take the port
/// as soon as that program restarts, and with port 22 lock the user out.
/// </summary>
internal sealed class HeldPortCheck(NodeClient nodes)
{
    /// <param name="caller">Only an operator learns which program it is.</param>
    /// <returns>One sentence for each such port. A node that does not answer refuses nothing.</returns>
    public async Task<List<string>> FindProblemsAsync(
        IReadOnlyList<PublishedPort> ports,
        Caller caller,
        CancellationToken ct
    )
    {
        if (ports.Count == 0)
            return [];

        var results = await nodes.CallAllAsync(new NodeCommand.FindPortHolders(ports), ct);
        var holders = results.Answers.SelectMany(answer => answer.Answer, (answer, held) => (answer.Node, Held: held));
        return
        [
            .. from same in holders.GroupBy(holder => holder.Held.Port)
            // A port of the mode host is needed only on the node of its task.
            where same.Key.Mode != PublishMode.Host || same.Count() == results.Answers.Count + results.Failures.Count
            let first = same.First()
            let program = caller.Access >= AccessLevel.Operate ? first.Held.Holder : "another program"
            select $"Cannot publish port {same.Key.Published}/{same.Key.Protocol}: on node {first.Node.Name}, {program} listens on it. Choose another port or host address, or stop that program first.",
        ];
    }
}
