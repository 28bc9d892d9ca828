using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>
/// Which kernel namespaces a container shares. Null uses the engine's default. Network, pid and ipc may also be
/// <c>service:NAME</c>: that of the task in the same slot of another service. A deploy refuses <c>container:NAME</c>.
/// </summary>
public sealed record LinuxNamespaces
{
    /// <summary>
    /// <c>host</c>, <c>none</c> or <c>bridge</c>: the engine's own networks, instead of a network of the cluster.
    /// </summary>
    public string? Network { get; init; }

    /// <summary><c>host</c>; the engine treats any other text as its default.</summary>
    public string? Pid { get; init; }

    /// <summary><c>host</c>, <c>private</c>, <c>shareable</c> or <c>none</c>.</summary>
    public string? Ipc { get; init; }

    /// <summary><c>host</c>; the engine treats any other text as its default.</summary>
    public string? Uts { get; init; }

    /// <summary><c>host</c>; the engine treats any other text as its default.</summary>
    [Masked(MaskRule.Message)]
    public string? User { get; init; }

    /// <summary><c>host</c> or <c>private</c>.</summary>
    public string? Cgroup { get; init; }

    /// <summary>The service with which it shares at least one of them; null: none.</summary>
    public string? OfService =>
        new[] { Network, Pid, Ipc }.Select(ParseServiceName).FirstOrDefault(name => name is not null);

    /// <summary>The service whose network it uses; null: none.</summary>
    [JsonIgnore]
    public string? NetworkService => ParseServiceName(Network);

    /// <summary>The same, with each <c>service:NAME</c> replaced.</summary>
    /// <param name="container">Name of the container that runs for that service.</param>
    public LinuxNamespaces WithHostContainer(string container) =>
        this with
        {
            Network = ResolveMode(Network, container),
            Pid = ResolveMode(Pid, container),
            Ipc = ResolveMode(Ipc, container),
        };

    private static string? ResolveMode(string? mode, string container) =>
        ParseServiceName(mode) is null ? mode : $"container:{container}";

    private static string? ParseServiceName(string? mode) =>
        mode?.StartsWith("service:", StringComparison.Ordinal) == true ? mode["service:".Length..] : null;
}
