using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Doctor;

/// <summary>Queries the engine's status.</summary>
internal sealed class EngineProbe(EngineAddress address, TimeProvider time)
{
    // Short, because the user is waiting.
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private const string OwnNetwork = "bridge";
    private const string BridgeName = "com.docker.network.bridge.name";

    public async Task<EngineProbeResult> ReadAsync(CancellationToken ct)
    {
        if (!File.Exists(address.SocketPath))
            return EngineProbeResult.FromConnection(new EngineConnectionResult.NoSocket());
        using var engine = new DockerEngine(
            address,
            time,
            EngineTimeouts.Default with
            {
                Ping = RequestTimeout,
                Call = RequestTimeout,
            }
        );
        try
        {
            var api = await engine.PingAsync(ct);
            var version = await engine.GetVersionAsync(ct);
            var info = await engine.GetInfoAsync(ct);
            var networks = await engine.Networks.ListAsync(EngineObjectFilter.None, ct);
            var host = new EngineHostSettings();
            var available = new EngineConnectionResult.Available(
                version.Version,
                $"{api}",
                info.OsType ?? version.Os ?? "linux",
                info.SecurityOptions.Any(o => o.Contains("rootless", StringComparison.Ordinal)),
                info.Driver ?? ""
            )
            {
                OpenFileLimit = host.FindOpenFileLimit(info),
                FirewallBackend = await engine.FindFirewallBackendAsync(version, ct),
            };
            return new EngineProbeResult(
                available,
                info.DockerRootDir,
                networks.FirstOrDefault(n => n.Name == OwnNetwork)?.Options.GetValueOrDefault(BridgeName),
                [.. networks.SelectMany(GetGateways)]
            )
            {
                ImageFolder = host.FindImageFolder(info),
            };
        }
        catch (EngineException ex)
        {
            return EngineProbeResult.FromConnection(ToConnectionResult(ex));
        }
    }

    private static IEnumerable<IPAddress> GetGateways(NetworkDetails network) =>
        from pool in network.Labels.ContainsKey(GantryObjectLabels.Cluster) ? network.Addressing?.Config ?? [] : []
        let gateway = IPAddress.TryParse(pool.Gateway, out var parsed) ? parsed : null
        where gateway is not null
        select gateway;

    private static EngineConnectionResult ToConnectionResult(EngineException failed) =>
        failed.Failure switch
        {
            EngineFailureReason.Unreachable
                when failed.InnerException?.InnerException
                    is SocketException { SocketErrorCode: SocketError.AccessDenied } =>
                new EngineConnectionResult.PermissionDenied(),
            EngineFailureReason.Unreachable
            or EngineFailureReason.Refused
            or EngineFailureReason.PullStalled
            or EngineFailureReason.NodeFault => new EngineConnectionResult.Unresponsive(failed.Reason.TrimEnd('.')),
            EngineFailureReason.DeadlinePassed => new EngineConnectionResult.Unresponsive(
                $"no response within {RequestTimeout.TotalSeconds:0} s; Docker may be hanging or overloaded"
            ),
            EngineFailureReason.Unsupported => new EngineConnectionResult.Unsupported(failed.Reason),
            _ => throw new UnreachableException(),
        };
}

/// <summary>The result of probing the Docker Engine.</summary>
/// <param name="RootFolder">Where the engine stores images and containers; null if it was not reported.</param>
/// <param name="Bridge">The interface of the engine's default network.</param>
/// <param name="Gateways">This machine's addresses on Gantry's networks, where its DNS server listens.</param>
internal sealed record EngineProbeResult(
    EngineConnectionResult Answer,
    string? RootFolder,
    string? Bridge,
    IReadOnlyList<IPAddress> Gateways
)
{
    /// <summary>Where the images are, which can be outside <see cref="RootFolder"/>.</summary>
    public string? ImageFolder { get; init; }

    public static EngineProbeResult FromConnection(EngineConnectionResult result) => new(result, null, null, []);
}

/// <summary>The result of connecting to the engine.</summary>
internal abstract record EngineConnectionResult
{
    private EngineConnectionResult() { }

    public sealed record NoSocket : EngineConnectionResult;

    /// <summary>This user has no permission to open the socket.</summary>
    public sealed record PermissionDenied : EngineConnectionResult;

    /// <summary>The socket exists, but does not respond like an engine.</summary>
    public sealed record Unresponsive(string Reason) : EngineConnectionResult;

    /// <summary>The engine responds, but Gantry does not support it.</summary>
    public sealed record Unsupported(string Reason) : EngineConnectionResult;

    /// <param name="Api">The API version that Gantry uses with it.</param>
    public sealed record Available(string Version, string Api, string Os, bool IsRootless, string StorageDriver)
        : EngineConnectionResult
    {
        /// <summary>See <see cref="EngineHostSettings.FindOpenFileLimit"/>.</summary>
        public long? OpenFileLimit { get; init; }

        /// <summary>See <see cref="DockerEngine.FindFirewallBackendAsync"/>.</summary>
        public string? FirewallBackend { get; init; }

        public bool UsesNftables => FirewallBackend?.StartsWith("nftables", StringComparison.Ordinal) is true;
    }
}
