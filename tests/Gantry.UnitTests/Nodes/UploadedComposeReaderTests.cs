using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Nodes;

public sealed class UploadedComposeReaderTests
{
    [Fact]
    public void A_warning_is_one_line_without_a_severity_prefix()
    {
        var outcome = UploadedComposeReader.Read(
            "s",
            ComposeText.Bundle(
                "services: {web: {image: 'a:1', hostname: '${ONE}', environment: ['A=${ONE}', 'B=${TWO}']}}"
            )
        );

        var read = Assert.IsType<ComposeReadOutcome.ParsedCompose>(outcome);
        Assert.Equal(
            [
                "compose.yaml:1:42: The variable 'ONE' is not set. Defaulting to a blank string. Set the variable in the environment or in .env, or use ${ONE:-VALUE} to set a default.",
                "compose.yaml:1:78: The variable 'TWO' is not set. Defaulting to a blank string. Set the variable in the environment or in .env, or use ${TWO:-VALUE} to set a default.",
            ],
            Assert.Single(read.Warnings).Messages
        );
    }
}
