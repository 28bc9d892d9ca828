using System.Net;
using System.Net.Sockets;
using Gantry.Model.Networks;
using Gantry.Model.Services;

namespace Gantry.Worker.Docker;

/// <summary>
/// Prevents an image name from making the engine send requests to a link-local address, where a cloud provider may
/// serve credentials, or to the node's loopback under a disguised name. The manager decides who may use explicit
/// loopback names.
/// </summary>
internal static class RegistryAddressCheck
{
    private const string HostsFile = "/etc/hosts";

    /// <summary>
    /// This equals the resolver's timeout for one server. A node that reaches registries through a proxy may have no
    /// working DNS server.
    /// </summary>
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(5);

    /// <exception cref="EngineException">Contacting the image's registry is not allowed.</exception>
    public static async Task RunAsync(EngineCallDescription call, string image, CancellationToken ct)
    {
        var registry = ImageReferenceParser.GetRegistryHost(image);
        if (registry == ImageReferenceParser.DefaultHost || ImageReferenceParser.IsOnLoopbackHost(image))
            return;
        var name = registry.Split(':')[0];
        var addresses = ImageReferenceParser.GetRegistryAddress(image) is { } specified
            ? [specified]
            : await ResolveAsync(name, ct);
        if (addresses.Exists(a => a.IsIPv6LinkLocal || a.GetAddressBytes() is [169, 254, _, _]))
            throw EngineException.CreateRefused(
                null,
                call,
                $"{registry} is at a link-local address, and Gantry does not use those as registries"
            );
        if (addresses.Exists(NetworkSubnetCalculator.IsLoopback) && !await HasOwnHostsEntryAsync(name, ct))
            throw EngineException.CreateRefused(
                null,
                call,
                $"{name} resolves to this node's loopback address. If the registry is there, name it localhost in the image, or give {name} a line of its own in {HostsFile}"
            );
    }

    private static async Task<List<IPAddress>> ResolveAsync(string name, CancellationToken ct)
    {
        try
        {
            // For the machine's own name, .NET adds the addresses of all interfaces; each has one in fe80::/10, which
            // the engine cannot reach by a name.
            var addresses = await System.Net.Dns.GetHostAddressesAsync(name, ct).WaitAsync(LookupTimeout, ct);
            return [.. addresses.Where(a => !a.IsIPv6LinkLocal).Select(a => a.IsIPv4MappedToIPv6 ? a.MapToIPv4() : a)];
        }
        catch (Exception ex) when (ex is SocketException or ArgumentException or TimeoutException)
        {
            // The engine may have a proxy that knows the name; otherwise it reports this itself.
            return [];
        }
    }

    // The node's administrator chose such a name, as Debian does for the machine's own. The aliases of localhost are on
    // every machine.
    private static async Task<bool> HasOwnHostsEntryAsync(string name, CancellationToken ct) =>
        File.Exists(HostsFile)
        && (await File.ReadAllLinesAsync(HostsFile, ct))
            .Select(line => line.Split('#')[0].Split((char[])[' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
            .Any(names =>
                names.Contains(name, StringComparer.OrdinalIgnoreCase)
                && !names.Any(n => n.Contains("localhost", StringComparison.OrdinalIgnoreCase))
            );
}
