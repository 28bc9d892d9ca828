using Gantry.Compose;
using Gantry.Compose.Reading;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Compose;

public sealed class ComposeReaderTests
{
    [Fact]
    public void Reads_a_small_file_into_the_model()
    {
        var stack = ComposeText
            .Read(
                """
                services:
                  web:
                    image: busybox:1.36
                    command: httpd -f -p "80"
                    environment:
                      A: 1
                      B: two
                    ports:
                      - "127.0.0.1:8080:80"
                    deploy:
                      replicas: 3
                    healthcheck:
                      test: wget -q -O - http://localhost/
                      interval: 1s
                """
            )
            .AssertAccepted();

        var web = Assert.Single(stack.Services);
        Assert.Equal("s", stack.Name);
        Assert.Equal(3, web.Replicas);
        Assert.Equal(["httpd", "-f", "-p", "80"], web.Container.Command!);
        Assert.Equal("1", web.Container.Environment["A"]);
        Assert.Equal([new PublishedPort(80, 8080, HostIp: "127.0.0.1")], web.Ports);
        Assert.Equal(["CMD-SHELL", "wget -q -O - http://localhost/"], web.Container.HealthCheck!.Test);
        Assert.Equal(TimeSpan.FromSeconds(1), web.Container.HealthCheck.Interval);
        Assert.Equal([new NetworkSpec("s_default")], stack.Networks);
        Assert.Equal("s_default", web.Container.Networks[0].Network);
    }

    [Fact]
    public void Reports_all_problems_together_with_their_locations()
    {
        var problems = ComposeText
            .Read(
                """
                services:
                  web:
                    image: busybox:1.36
                    enviroment:
                      A: b
                    cpu_count: 2
                    stop_grace_period: 5
                """
            )
            .Problems();

        Assert.Equal(
            [
                "4:5 unknown_key Did you mean `environment`?",
                "6:5 unsupported_key Only supported for Windows containers: use `cpus`.",
                "7:24 bad_duration Add a unit, for example 5s.",
            ],
            problems.Select(p => $"{p.Line}:{p.Column} {p.Code} {p.Hint}")
        );
    }

    [Theory]
    [InlineData("given", "file", "/home/me/Folder", "given")]
    [InlineData(null, "file", "/home/me/Folder", "file")]
    [InlineData(null, "${N}", "/home/me/Folder", "value")]
    [InlineData(null, null, "/home/me/_My Folder.2/", "myfolder2")]
    public void Takes_the_name_from_the_command_then_the_file_then_the_folder(
        string? given,
        string? written,
        string folder,
        string expected
    )
    {
        var text =
            (written is null ? "" : $"name: {written}\n")
            + "services: {web: {image: a, environment: {P: $COMPOSE_PROJECT_NAME}}}";
        var bundle = ComposeText.Bundle(text, new Dictionary<string, string> { ["N"] = "value" }) with
        {
            ProjectDirectory = folder,
        };

        var stack = ComposeReader.Read(given, bundle).AssertAccepted();

        Assert.Equal(expected, stack.Name);
        Assert.Equal(expected, stack.Services[0].Container.Environment["P"]);
    }

    [Theory]
    [InlineData("", "empty_file")]
    [InlineData("# nothing\n---\n", "empty_file")]
    [InlineData("- a\n", "wrong_type")]
    [InlineData("services: [a]\n", "wrong_type")]
    [InlineData("services: {web: {image: a}}\nservcies: {}\n", "unknown_key")]
    [InlineData("services: {web: {}}\n", "no_image")]
    [InlineData("services: {web: }\n", "no_image")]
    [InlineData("services: {web: {image: a}, web: {image: b}}\n", "duplicate_key")]
    [InlineData("services:\n\tweb: {}\n", "yaml_syntax")]
    [InlineData("jobs: {a: {image: x}}\nservices: {web: {image: a}}\n", "unsupported_key")]
    [InlineData("models: {a: {model: x}}\nservices: {web: {image: a}}\n", "unsupported_key")]
    [InlineData("services: {'a b': {image: a}}\n", "bad_name")]
    [InlineData("services: {web: {image: a, x-gantry: {stragety: epvm}}}\n", "unknown_key")]
    [InlineData("services: {web: {image: a, x-gantri: {ingress: {host: a.example, port: 80}}}}\n", "unknown_key")]
    [InlineData("x-Gantry: {node: one}\nservices: {web: {image: a}}\n", "unknown_key")]
    [InlineData("x-gantry: {nonsense: 1}\nservices: {web: {image: a}}\n", "unknown_key")]
    public void Invalid_input_is_refused_by_name(string text, string code) =>
        Assert.Contains(Assert.IsType<ComposeReadResult.ValidationFailure>(ComposeText.Read(text)).Problems, p =>
            p.Code == code && p.Severity is ProblemSeverity.Error
        );
}
