using System.Runtime.InteropServices;
using Gantry.Model.Ids;

namespace Gantry.Model.Backups;

/// <summary>Where the leader serves restic to nodes: its repositories by restic's REST protocol, and the program.</summary>
public static class RepositoryGatewayPath
{
    /// <summary>Stands for the worker in the leader's own process, which has no certificate.</summary>
    public const string LocalNode = "local";

    public static string GetRepository(NodeId? node, string repository) =>
        $"/v1/link/{node?.ToString() ?? LocalNode}/repositories/{repository}/";

    public static string GetProgram(NodeId node) => $"/v1/link/{node}/restic/{RuntimeInformation.ProcessArchitecture}";
}
