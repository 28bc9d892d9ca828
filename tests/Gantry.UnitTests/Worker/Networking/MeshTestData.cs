using System.Net;
using Gantry.Model.Ids;
using Gantry.Wire;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.UnitTests.Worker.Networking;

internal static class MeshTestData
{
    /// <summary>This node has 10.128.0.0/18.</summary>
    /// <param name="others">Ranges of the other nodes, CIDR.</param>
    public static AppliedMeshConfig LinkTo(params string[] others)
    {
        var ids = IdGenerator.CreateSeeded(7);
        return new AppliedMeshConfig(
            new MeshConfig(
                IPNetwork.Parse("10.128.0.0/18"),
                OwnBlocks: [],
                IsEncrypted: true,
                [
                    .. others.Select(
                        (range, i) =>
                            new MeshNode(ids.CreateNodeId(), $"n{i + 2}", $"192.0.2.{i + 2}", range)
                            {
                                PublicKey = $"key{i + 2}",
                                Port = 51820,
                            }
                    ),
                ]
            ),
            "gantrytest"
        );
    }
}
