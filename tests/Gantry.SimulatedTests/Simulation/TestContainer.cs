using System.Net;
using Gantry.Testing.Engine;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>A container as its engine knew it when the test asked, whatever Gantry believes.</summary>
internal sealed record TestContainer(TestNode Node, ContainerDetails Details)
{
    public string Id => Details.Id;

    /// <summary>The full name of its service, such as <c>shop_web</c>.</summary>
    public string Service => $"{GetLabel(GantryObjectLabels.Stack)}_{GetLabel(GantryObjectLabels.Service)}";

    public string? Slot => GetLabel(GantryObjectLabels.Slot);

    /// <summary>Its address on its only network.</summary>
    public string? Address => Details.NetworkSettings.Networks.Values.Single().IpAddress;

    public bool IsRunning => Details.State.Running;

    public bool IsHealthy => Details.State is { Running: true, Health: null or { Status: "healthy" } };

    public string? GetLabel(string name) => Details.Config.Labels?.GetValueOrDefault(name);

    public string? GetVariable(string name) => SimulatedImage.ParseEnvironment(Details.Config).GetValueOrDefault(name);

    /// <summary>Returns the path of a file in its only volume.</summary>
    public string GetPath(string file) => Node.GetVolumePath(Details.Mounts.Single().Name!, file);

    /// <summary>Returns where the node has a path of the container that lies in one of its mounts.</summary>
    public string Resolve(string path)
    {
        var host = Details.HostConfig;
        var (source, target, subpath) = (host.Mounts ?? [])
            .Select(mount => (Source: mount.Source!, Target: mount.Target!, mount.VolumeOptions?.Subpath))
            .Concat(
                (host.Binds ?? []).Select(text =>
                    (Source: text.Split(':')[0], Target: text.Split(':')[1], Subpath: (string?)null)
                )
            )
            .Where(mount => $"{path}/".StartsWith($"{mount.Target}/", StringComparison.Ordinal))
            .MaxBy(mount => mount.Target.Length);
        return (source.StartsWith('/') ? source : Node.GetVolumePath(source, subpath ?? "").TrimEnd('/'))
            + path[target.Length..];
    }

    public string ReadFile(string path) => File.ReadAllText(Resolve(path));

    public void WriteFile(string path, string text) => File.WriteAllText(Resolve(path), text);

    public bool HasAddress(IPAddress address) =>
        Details.NetworkSettings.Networks.Values.Any(network => network.IpAddress == $"{address}");

    /// <summary>Lets its process end by itself.</summary>
    public void Exit(int code) => Node.Engine.EndContainer(Id, code);

    public void SetHealth(bool isHealthy) => Node.Engine.SetHealth(Id, isHealthy);

    public override string ToString() => $"{Details.Name} on {Node}";
}
