using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>The stack <c>shop</c> with the service <c>web</c>. Of a version <c>bad2</c>, the second task never gets healthy.</summary>
internal static class VersionedApp
{
    public static readonly SimulatedImage Healthy = new() { HealthyAfter = TimeSpan.FromSeconds(1) };
    public static readonly SimulatedImage Unhealthy = new() { UnhealthyAfter = TimeSpan.FromSeconds(1) };

    public static async Task<TestCluster> StartClusterAsync()
    {
        var cluster = await TestCluster.StartAsync();
        cluster.AddImage("app", SelectBehaviour);
        return cluster;
    }

    public static SimulatedImage SelectBehaviour(IReadOnlyDictionary<string, string> variables) =>
        variables["VERSION"] == $"bad{variables["SLOT"]}" ? Unhealthy : Healthy;

    /// <param name="deploy">Further keys of <c>deploy</c>.</param>
    /// <param name="release">The keys of <c>x-gantry.release</c>.</param>
    public static string Compose(string version, string deploy = "", string release = "") =>
        $$$"""
services:
  web:
    image: app
    environment: {VERSION: {{{version}}}, SLOT: "{{.Task.Slot}}"}
    healthcheck: {test: check, interval: 1s, retries: 1}
    deploy: {replicas: 3, {{{deploy}}} }
    x-gantry: {release: { {{{release}}} }}
""";

    /// <returns>Its slot and its version, such as <c>1 v2</c>.</returns>
    public static string Describe(TestContainer container) => $"{container.Slot} {container.GetVariable("VERSION")}";

    /// <summary>Describes the running containers, by slot.</summary>
    public static List<string> ListVersions(this TestCluster cluster) =>
        [.. cluster.RunningContainers().Select(Describe).Order()];
}
