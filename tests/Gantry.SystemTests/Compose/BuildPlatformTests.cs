using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Host.Files;
using Gantry.Testing.Compose;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Compose;

/// <summary>Builds on a machine whose architecture is not that of the nodes.</summary>
public sealed class BuildPlatformTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("arm64")]
    [InlineData("amd64")]
    public async Task An_image_is_built_for_the_architecture_of_the_nodes(string architecture)
    {
        using var folder = new WorkFolder("platform");
        folder.Write("page", "one\n");
        folder.Write("Dockerfile", "FROM scratch\nCOPY page /page\n");
        var stack = ComposeText
            .Read($"services: {{web: {{build: '{folder.FullPath}', image: 'platform:{architecture}'}} }}")
            .AssertAccepted();
        var builder = new ImageBuilder(CliEnvironment.FromProcess(), isQuiet: true)
        {
            NodeArchitectures = [architecture],
        };

        var ids = await builder.RunAsync(stack, ["web"], folder.FullPath, Ct);

        var built = await HostTool.RunAsync(
            Ct,
            "docker",
            "image",
            "inspect",
            "--format",
            "{{.Architecture}}",
            ids["web"]
        );
        Assert.Equal(architecture, built.Trim());
    }
}
