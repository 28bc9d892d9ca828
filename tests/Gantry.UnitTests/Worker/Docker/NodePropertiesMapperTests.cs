using System.Text;
using System.Text.Json;
using Gantry.Model.Nodes;
using Gantry.UnitTests.Cli;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.UnitTests.Worker.Docker;

/// <summary>Tests the mapping from engine information to node properties.</summary>
public sealed class NodePropertiesMapperTests
{
    // As GET /info of Docker Engine 20.10 has it, with two --node-generic-resource of one kind and one of another.
    private static readonly EngineInfo Info = JsonSerializer.Deserialize(
        """
        {"Labels":["disk=ssd","bare","a=b=c"],"Runtimes":{"runc":{}},"GenericResources":[
        {"NamedResourceSpec":{"Kind":"FPGA","Value":"id1"}},{"NamedResourceSpec":{"Kind":"FPGA","Value":"id2"}},{"DiscreteResourceSpec":{"Kind":"SSD","Value":3}}]}
        """,
        DockerJsonContext.Default.EngineInfo
    )!;

    [Fact]
    public void Engine_labels_and_generic_resources_become_node_properties()
    {
        Assert.Equal(
            ["a:b=c", "bare:", "disk:ssd"],
            NodePropertiesMapper.ParseLabels(Info).Select(l => $"{l.Key}:{l.Value}")
        );
        Assert.Equal("FPGA=2, SSD=3", NodePropertiesMapper.ParseResources(Info).ToString());
    }

    [Fact]
    public void An_engine_without_labels_or_resources_yields_none()
    {
        var silent = JsonSerializer.Deserialize(
            """{"Labels":null,"GenericResources":null}""",
            DockerJsonContext.Default.EngineInfo
        )!;

        Assert.Empty(NodePropertiesMapper.ParseLabels(silent));
        Assert.Same(GenericResourceDictionary.None, NodePropertiesMapper.ParseResources(silent));
    }

    [Fact]
    public void GPUs_are_counted_from_driver_folders_and_unknown_if_only_the_runtime_is_present()
    {
        using var folder = new TempFolder();
        var withRuntime = Info with { Runtimes = new Dictionary<string, EmptyObject> { ["nvidia"] = new() } };
        var gpus = Path.Combine(folder.Path, "gpus");

        Assert.Equal(0, NodePropertiesMapper.CountGpus(Info, gpus));
        Assert.Null(NodePropertiesMapper.CountGpus(withRuntime, gpus));

        Directory.CreateDirectory(Path.Combine(gpus, "0000:01:00.0"));
        Directory.CreateDirectory(Path.Combine(gpus, "0000:02:00.0"));
        Assert.Equal(2, NodePropertiesMapper.CountGpus(withRuntime, gpus));
    }

    [Fact]
    public void Stored_node_properties_equal_the_same_properties_reported_again()
    {
        var properties = ReportedNodeProperties.Unknown with
        {
            GenericResources = NodePropertiesMapper.ParseResources(Info),
            Gpus = 2,
        };
        var json = JsonWithoutDefaults.Write(properties);

        var stored = JsonWithoutDefaults.Read<ReportedNodeProperties>(Encoding.UTF8.GetBytes(json)) with
        {
            EngineLabels = properties.EngineLabels,
        };

        Assert.Contains("\"genericResources\":{\"FPGA\":2,\"SSD\":3},\"gpus\":2", json, StringComparison.Ordinal);
        Assert.Equal(properties, stored);
        Assert.NotEqual(properties, stored with { GenericResources = GenericResourceDictionary.Create([("SSD", 4)]) });
        Assert.DoesNotContain(
            "genericResources",
            JsonWithoutDefaults.Write(ReportedNodeProperties.Unknown),
            StringComparison.Ordinal
        );
    }
}
