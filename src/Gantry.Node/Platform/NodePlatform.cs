using Gantry.Model.Ids;
using Gantry.Nodes.Replication;
using Gantry.Worker.Docker;
using Gantry.Worker.Networking;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Platform;

/// <summary>
/// Everything outside of Gantry that a node runs on, except for its data directory, which holds the store. The
/// executable passes the real things, and tests pass simulated ones. The caller owns them.
/// </summary>
internal sealed record NodePlatform
{
    public required IEngine Engine { get; init; }

    public required IHostNetwork Network { get; init; }

    public required INodeTransport Transport { get; init; }

    public required IEtcdProgram Etcd { get; init; }

    public required INodeProcess Process { get; init; }

    public required TimeProvider Time { get; init; }

    public required ILoggerFactory Logs { get; init; }

    public IdGenerator Ids { get; init; } = IdGenerator.CreateSecure();

    /// <summary>The folder that contains <c>proc</c>, <c>sys</c> and <c>run</c>.</summary>
    public string Root { get; init; } = "/";

    /// <summary>Returns where an absolute path of the machine is.</summary>
    public string GetPath(string path) => Path.Combine(Root, path.TrimStart('/'));
}
