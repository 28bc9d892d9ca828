using Gantry.Model.Api;
using Gantry.Model.Volumes;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands;

/// <summary>Volumes, networks and images, as docker's own commands show them.</summary>
public sealed class ResourceCommandTests
{
    private static readonly VolumeItem Data = new("shop_data", "shop", "local", External: false, ["n1"], ["shop_db"]);
    private static readonly VolumeItem Logs = new(
        "blog_logs",
        "blog",
        "nfs",
        External: false,
        ["n1", "n2"],
        ["blog_web"]
    );
    private static readonly NetworkItem Front = new(
        "shop_front",
        "shop",
        "bridge",
        External: false,
        Internal: false,
        new Dictionary<string, string> { ["n1"] = "10.128.0.0/25" },
        new Dictionary<string, string>()
    );

    [Fact]
    public async Task Volumes_are_listed_with_their_nodes_and_services()
    {
        await using var server = new ScriptedServer();
        server.Json(
            "GET /v1/volumes",
            new ListResponse<VolumeItem>([Data, Logs], "1.7"),
            ApiJsonContext.Default.ListResponseVolumeItem
        );
        var run = new CliRun(server);

        Assert.Equal(
            """
            NAME        DRIVER   STACK   NODES    USED BY    BACKUP
            shop_data   local    shop    n1       shop_db    -
            blog_logs   nfs      blog    n1, n2   blog_web   -

            """,
            (await run.RunAsync("volume", "ls")).Out
        );
        Assert.Equal("blog_logs\n", (await run.RunAsync("volume", "ls", "-q", "--filter", "node=n2")).Out);
    }

    [Fact]
    public async Task Volume_size_is_summed_over_all_nodes()
    {
        await using var server = new ScriptedServer();
        server
            .Json(
                "GET /v1/volumes",
                new ListResponse<VolumeItem>([Logs], "1.7"),
                ApiJsonContext.Default.ListResponseVolumeItem
            )
            .Json("GET /v1/volumes/blog_logs", Logs, ApiJsonContext.Default.VolumeItem)
            .Json(
                "GET /v1/volume-uses?size=true",
                new VolumeDiskUsageResponse(
                    [new VolumeDiskUsage("blog_logs", 1024, 1), new VolumeDiskUsage("blog_logs", 2048, 1)],
                    []
                ),
                ApiJsonContext.Default.VolumeDiskUsageResponse
            );
        var run = new CliRun(server);

        Assert.Contains("3KiB", (await run.RunAsync("volume", "ls", "--size")).Out, StringComparison.Ordinal);
        Assert.Contains(
            "\"bytes\": 3072",
            (await run.RunAsync("volume", "inspect", "blog_logs", "--size")).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_network_is_listed_with_its_subnets_and_can_be_inspected()
    {
        await using var server = new ScriptedServer();
        server
            .Json(
                "GET /v1/networks",
                new ListResponse<NetworkItem>([Front], "1.7"),
                ApiJsonContext.Default.ListResponseNetworkItem
            )
            .Json("GET /v1/networks/shop_front", Front, ApiJsonContext.Default.NetworkItem);
        var run = new CliRun(server);

        Assert.Contains(
            "shop_front   bridge   shop    10.128.0.0/25",
            (await run.RunAsync("network", "ls")).Out,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "\"n1\": \"10.128.0.0/25\"",
            (await run.RunAsync("network", "inspect", "shop_front")).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Images_are_listed_with_the_services_that_run_them()
    {
        await using var server = new ScriptedServer();
        server.Json(
            "GET /v1/images",
            new ListResponse<ImageItem>(
                [
                    new ImageItem("nginx:1.27", "sha256:ab12", IsLocal: false, ["shop_web"])
                    {
                        Bytes = 50 << 20,
                        Nodes = ["n1", "n2"],
                    },
                ],
                "1.7"
            ),
            ApiJsonContext.Default.ListResponseImageItem
        );

        Assert.Contains(
            "50MiB   -          n1, n2   shop_web",
            (await new CliRun(server).RunAsync("image", "ls")).Out,
            StringComparison.Ordinal
        );
    }
}
