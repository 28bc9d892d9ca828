using System.Globalization;
using Gantry.Model.Services;
using Gantry.Wire;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker.Mapping;

/// <summary>
/// Converts a task's spec to the body of the engine's create call. Pure: the same task gives the same body.
/// </summary>
internal static class ContainerCreateRequestBuilder
{
    private const long NanosPerTick = 100;

    /// <param name="image">The image to run, by its name or id on this node.</param>
    /// <param name="resolvers">Addresses of our DNS server on the container's networks.</param>
    public static CreateContainerRequest Build(
        AssignedTask task,
        string clusterId,
        string image,
        IReadOnlyList<string> resolvers
    )
    {
        var spec = task.Container;
        var first = spec.Networks.Count > 0 ? spec.Networks[0] : null;
        return new CreateContainerRequest
        {
            Image = image,
            Hostname = spec.Hostname,
            User = spec.User,
            WorkingDir = spec.WorkingDir,
            Env = [.. spec.Environment.OrderBy(e => e.Key, StringComparer.Ordinal).Select(e => $"{e.Key}={e.Value}")],
            Cmd = spec.Command,
            Entrypoint = spec.Entrypoint,
            Labels = GantryObjectLabels.Build(clusterId, task),
            Healthcheck = spec.HealthCheck is { } check ? BuildHealthCheck(check) : null,
            StopSignal = spec.StopSignal,
            StopTimeout = (int)Math.Ceiling(spec.EffectiveStopGracePeriod.TotalSeconds),
            Tty = spec.Tty ? true : null,
            OpenStdin = spec.StdinOpen ? true : null,
            // Otherwise the process never sees the end of its client's input.
            StdinOnce = spec.StdinOpen && task.AwaitsClient ? true : null,
            Domainname = spec.Domainname,
            MacAddress = spec.MacAddress ?? first?.MacAddress,
            ExposedPorts = BuildExposedPorts(spec),
            HostConfig = HostConfigBuilder.Build(spec, resolvers, first?.Network),
            NetworkingConfig = first is null ? null : new NetworkingConfig(BuildEndpoints(first)),
        };
    }

    /// <summary>
    /// Sets no aliases: the engine's resolver would answer them itself without asking ours, and aliases cannot be
    /// changed on a running container.
    /// </summary>
    private static EndpointSettings BuildEndpoint(NetworkAttachment attachment) =>
        new()
        {
            Addresses = attachment is { Ipv4Address: null, Ipv6Address: null, LinkLocalIps.Count: 0 }
                ? null
                : new EndpointAddresses
                {
                    Ipv4Address = attachment.Ipv4Address,
                    Ipv6Address = attachment.Ipv6Address,
                    LinkLocal = ToListOrNull(attachment.LinkLocalIps),
                },
            DriverOpts =
                attachment.InterfaceName is { } name
                    ? new Dictionary<string, string>(attachment.DriverOptions)
                    {
                        [EndpointSettings.InterfaceNameOption] = name,
                    }
                : attachment.DriverOptions.Count == 0 ? null
                : attachment.DriverOptions,
            GwPriority = attachment.GatewayPriority,
        };

    /// <summary>
    /// Settings for a network that the container joins after its creation. On the first network, the MAC address is the
    /// container's own, which every engine accepts.
    /// </summary>
    public static EndpointSettings BuildAdditionalEndpoint(NetworkAttachment attachment) =>
        BuildEndpoint(attachment) with
        {
            MacAddress = attachment.MacAddress,
        };

    private static Dictionary<string, EndpointSettings> BuildEndpoints(NetworkAttachment attachment) =>
        new() { [attachment.Network] = BuildEndpoint(attachment) };

    private static HealthcheckConfig BuildHealthCheck(HealthCheck check) =>
        new()
        {
            Test = ToListOrNull(check.Test),
            Interval = ToNanoseconds(check.Interval),
            Timeout = ToNanoseconds(check.Timeout),
            StartPeriod = ToNanoseconds(check.StartPeriod),
            StartInterval = ToNanoseconds(check.StartInterval),
            Retries = check.Retries,
        };

    private static long? ToNanoseconds(TimeSpan? span) => span?.Ticks * NanosPerTick;

    // Published ports are exposed too: engine 20.10 ignores a binding of a port that is not exposed.
    private static Dictionary<string, EmptyObject>? BuildExposedPorts(ContainerSpec spec)
    {
        var keys = spec
            .HostPorts.Select(HostConfigBuilder.FormatPortKey)
            .Concat(spec.Expose.SelectMany(ExpandPorts))
            .Distinct()
            .ToList();
        return keys.Count == 0 ? null : keys.ToDictionary(key => key, _ => new EmptyObject());
    }

    // PORT[-PORT][/PROTOCOL]
    private static IEnumerable<string> ExpandPorts(string exposed)
    {
        var (ports, protocol) = exposed.Split('/') is [var range, var named] ? (range, named) : (exposed, "tcp");
        var ends = ports.Split('-');
        var (first, last) = (
            int.Parse(ends[0], CultureInfo.InvariantCulture),
            int.Parse(ends[^1], CultureInfo.InvariantCulture)
        );
        return Enumerable.Range(first, last - first + 1).Select(port => $"{port}/{protocol}");
    }

    private static List<T>? ToListOrNull<T>(IEnumerable<T> items) =>
        items.ToList() is { Count: > 0 } list ? list : null;
}
