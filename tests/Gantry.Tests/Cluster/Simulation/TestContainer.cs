using System.Net;
using Gantry.Tests.Worker.Docker.Simulated;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Tests.Cluster.Simulation;

/// <summary>A container as its engine knew it when the test asked, whatever Gantry believes.</summary>
internal sealed record TestContainer(TestNode Node, ContainerDetails Details)
{
    public string Id => Details.Id;

    /// <summary>The full name of its service, such as <c>shop_web</c>.</summary>
    public string Service => $"{GetLabel(GantryObjectLabels.Stack)}_{GetLabel(GantryObjectLabels.Service)}";

    public string? Slot => GetLabel(GantryObjectLabels.Slot);

    public bool IsRunning => Details.State.Running;

    public bool IsHealthy => Details.State is { Running: true, Health: null or { Status: "healthy" } };

    public string? GetLabel(string name) => Details.Config.Labels?.GetValueOrDefault(name);

    public string? GetVariable(string name) => SimulatedImage.ParseEnvironment(Details.Config).GetValueOrDefault(name);

    /// <summary>Returns the path of a file in its only volume.</summary>
    public string GetPath(string file) => Node.GetVolumePath(Details.Mounts.Single().Name!, file);

    public bool HasAddress(IPAddress address) =>
        Details.NetworkSettings.Networks.Values.Any(network => network.IpAddress == $"{address}");

    /// <summary>Lets its process end by itself.</summary>
    public void Exit(int code) => Node.Engine.EndContainer(Id, code);

    public override string ToString() => $"{Details.Name} on {Node}";
}
