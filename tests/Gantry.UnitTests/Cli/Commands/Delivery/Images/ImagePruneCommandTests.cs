using Gantry.Model.Api;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands.Delivery.Images;

public sealed class ImagePruneCommandTests
{
    [Theory]
    [InlineData("--dry-run", "Would remove web:1 (2KiB) from n1.\n")]
    [InlineData("--yes", "Removed web:2 (2KiB) from n1.\n")]
    public async Task Prune_prints_each_image_and_warns_of_nodes_that_did_not_respond(string option, string expected)
    {
        await using var server = new ScriptedServer();
        server
            .Json(
                "POST /v1/images/prune?dryRun=true",
                CreateResponse("web:1"),
                ApiJsonContext.Default.ImagePruneResponse
            )
            .Json("POST /v1/images/prune", CreateResponse("web:2"), ApiJsonContext.Default.ImagePruneResponse);

        var result = await new CliRun(server).RunAsync("image", "prune", option);

        Assert.Equal((0, expected), (result.ExitCode, result.Out));
        Assert.Contains("n2", result.Error, StringComparison.Ordinal);
    }

    private static ImagePruneResponse CreateResponse(string image) =>
        new([new PrunedImage(image, 2048) { Node = "n1" }], ["n2"]);
}
