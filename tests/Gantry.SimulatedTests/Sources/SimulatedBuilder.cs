using System.Collections.Concurrent;
using Gantry.Model.Ids;
using Gantry.Model.Sources;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Sources;

/// <summary>
/// Answers the commands of a build as the builder's image would. The build argument <c>VERSION</c> chooses the result:
/// <c>broken</c> fails, <c>hungry</c> runs out of memory, and one that begins with <c>slow</c> takes five minutes.
/// </summary>
internal sealed class SimulatedBuilder
{
    private readonly ConcurrentDictionary<string, string> _blobs = [];
    private readonly ConcurrentDictionary<string, string> _versions = [];

    /// <summary>The builds that have begun, each as <c>STACK VERSION</c>.</summary>
    public ConcurrentQueue<string> Builds { get; } = [];

    /// <summary>Lets all nodes pull the builder, and labels some of them.</summary>
    public static async Task<SimulatedBuilder> AddAsync(TestCluster cluster, params string[] labelled)
    {
        var builder = new SimulatedBuilder();
        builder.SetLog(cluster, "#1 building");
        foreach (var node in labelled)
            await cluster.RunAsync($"node update {node} --label-add gantry.build=true");
        return builder;
    }

    /// <summary>Sets what the container of each build prints. Call it before the first build.</summary>
    public void SetLog(TestCluster cluster, string line)
    {
        foreach (var node in cluster.Nodes)
            node.Engine.AddRemoteImage(
                ClusterBuild.DefaultBuilderImage,
                new SimulatedImage { Exec = Run, Output = [line] }
            );
    }

    /// <param name="more">Further keys of the service <c>web</c>.</param>
    public static string Compose(string version, string more = "") =>
        $"services:\n  web: {{build: {{context: app, args: {{VERSION: {version}}}}}, {more}}}\n";

    /// <summary>Returns the version that the image of a container was built with.</summary>
    public string GetVersion(TestContainer container) => _versions[container.Details.Image];

    private SimulatedCommandResult Run(IReadOnlyList<string> command) =>
        command switch
        {
            ["cat", var path] => new(0, _blobs[$"sha256:{Path.GetFileName(path)}"]),
            ["sh", "-c", _, "build", ..] => Build(
                Find(command, "VERSION="),
                Find(command, $"--label={ClusterBuild.ImageLabel}=")
            ),
            ["sh", "-c", _, "finish", var signal, _] => new(0, "") { ContainerExitCode = signal == "TERM" ? 0 : 1 },
            _ => new(0, ""),
        };

    private static string Find(IReadOnlyList<string> command, string prefix) =>
        command.Single(word => word.StartsWith(prefix, StringComparison.Ordinal))[prefix.Length..];

    private SimulatedCommandResult Build(string version, string stack)
    {
        Builds.Enqueue($"{stack} {version}");
        if (version is "broken" or "hungry")
            return new(version == "broken" ? 10 : 11, "") { Errors = "#7 the last line" };

        var (layer, layerDigest) = Store("application/vnd.oci.image.layer.v1.tar", $"[{Builds.Count}]");
        var (config, id) = Store(
            "application/vnd.oci.image.config.v1+json",
            $$$"""{"config": {"Labels": {"{{{ClusterBuild.ImageLabel}}}": "{{{stack}}}"}}, "rootfs": {"diff_ids": ["{{{layerDigest}}}"]}}"""
        );
        const string ManifestType = "application/vnd.oci.image.manifest.v1+json";
        var (manifest, _) = Store(
            ManifestType,
            $$"""{"schemaVersion": 2, "mediaType": "{{ManifestType}}", "config": {{config}}, "layers": [{{layer}}]}"""
        );
        _versions[id] = version;
        return new(0, $$"""{"schemaVersion": 2, "manifests": [{{manifest}}]}""")
        {
            Duration = TimeSpan.FromSeconds(version.StartsWith("slow", StringComparison.Ordinal) ? 300 : 5),
        };
    }

    private (string Descriptor, string Digest) Store(string type, string content)
    {
        var digest = $"sha256:{StableHash.ComputeSha256Hex(content)}";
        _blobs[digest] = content;
        return ($$"""{"mediaType": "{{type}}", "digest": "{{digest}}", "size": {{content.Length}}}""", digest);
    }
}
