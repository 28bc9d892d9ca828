using System.Text.Json;
using Gantry.Model.Nodes;

namespace Gantry.Manager.State;

/// <summary>The members in which build a920529f stores the problems of a node.</summary>
internal sealed record PreviousNodeProblems(
    string? MeshProblem,
    string? RulesProblem,
    DateTimeOffset? DiskStalledSince,
    string? DiskProblem,
    DateTimeOffset? DiskUnwritableSince,
    string? IngressProblem,
    DateTimeOffset? IngressBlockedSince
)
{
    /// <summary>Gives a node the problems that its stored form has. It would seem fine until its next report otherwise.</summary>
    public static Node AddTo(Node node, byte[] stored)
    {
        var problems = JsonSerializer.Deserialize(stored, PreviousJsonContext.Default.PreviousNodeProblems)!.ToList();
        return problems.Count == 0 ? node : node with { Problems = problems };
    }

    private List<NodeProblem> ToList()
    {
        List<NodeProblem> problems = [];
        if (MeshProblem is not null)
            problems.Add(new(NodeProblemType.MeshDown, MeshProblem));
        if (RulesProblem is not null)
            problems.Add(new(NodeProblemType.RulesFailed, RulesProblem));
        if (DiskStalledSince is not null)
            problems.Add(new(NodeProblemType.DiskStalled, NodeProblem.StalledDiskMessage, DiskStalledSince));
        if (DiskProblem is not null)
            problems.Add(new(NodeProblemType.DiskUnwritable, DiskProblem, DiskUnwritableSince));
        if (IngressProblem is not null)
            problems.Add(new(NodeProblemType.IngressBlocked, IngressProblem, IngressBlockedSince));
        return problems;
    }
}
