using Gantry.Compose;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Compose;

public sealed class SeccompProfileTests
{
    private const string Profile = """
        {
          "defaultAction": "SCMP_ACT_ALLOW",
          "syscalls": [{"names": ["mkdir"], "action": "SCMP_ACT_ERRNO"}]
        }
        """;

    [Theory]
    [InlineData("seccomp=./profile.json")]
    [InlineData("seccomp:sub/../profile.json")]
    public void A_profile_file_is_passed_in_full_as_one_line(string option)
    {
        var stack = Read(option, Profile).AssertAccepted();

        Assert.Equal(
            [
                """seccomp={"defaultAction":"SCMP_ACT_ALLOW","syscalls":[{"names":["mkdir"],"action":"SCMP_ACT_ERRNO"}]}""",
            ],
            Assert.Single(stack.Services).Container.SecurityOpt
        );
        var again = ComposeReader
            .Read(null, ComposeText.Bundle(ComposeFileWriter.Write(stack, ComposeOutputFormat.Yaml)))
            .AssertAccepted();
        Assert.Equal(stack.Services[0].Container.SecurityOpt, again.Services[0].Container.SecurityOpt);
    }

    [Theory]
    [InlineData("{\n  \"defaultAction\": SCMP\n}", "profile.json:2:20: error: A seccomp profile must be valid JSON.")]
    [InlineData(
        "[1]",
        "compose.yaml:4:20: error: The seccomp profile 'profile.json' is not a JSON object. A seccomp profile must contain `defaultAction` and `syscalls`."
    )]
    public void An_invalid_profile_is_reported_with_its_location(string content, string problem) =>
        Assert.Equal(
            problem,
            $"{Assert.Single(Assert.IsType<ComposeReadResult.ValidationFailure>(Read("seccomp=profile.json", content)).Problems)}"
        );

    private static ComposeReadResult Read(string option, string profile) =>
        ComposeReader.Read(
            "s",
            ComposeText.Bundle($"services:\n  web:\n    image: a\n    security_opt: ['{option}']\n") with
            {
                Files = [new("profile.json", profile)],
            }
        );
}
