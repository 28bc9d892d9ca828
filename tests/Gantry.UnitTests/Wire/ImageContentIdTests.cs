using System.Text.Json;
using Gantry.Wire.Images;

namespace Gantry.UnitTests.Wire;

public sealed class ImageContentIdTests
{
    private const string Config =
        """{"Cmd":["run"],"Env":["A=1"],"Labels":{"a":"","b":"2"},"ExposedPorts":{"80/tcp":{}},"Healthcheck":{"Test":["NONE"],"Retries":3}}""";

    /// <summary>Services store it, and a change would make their images unknown.</summary>
    [Fact]
    public void The_ID_of_an_image_never_changes() =>
        Assert.Equal("sha256:f483e4e7b6a6553e5228ceb3be46ec5a1a6d08025201dcd908b365f2af11f4d0", Compute(Config));

    [Theory]
    [InlineData(
        """{"Healthcheck":{"Retries":3,"Interval":0,"Test":["NONE"]},"ExposedPorts":{"80/tcp":{}},"Labels":{"b":"2","a":""},"Env":["A\u003d1"],"Cmd":["run"]}"""
    )]
    [InlineData(
        """{"Hostname":"","Image":"sha256:1","User":"","Tty":false,"Volumes":null,"Entrypoint":[],"OnBuild":null,"Cmd":["run"],"Env":["A=1"],"Labels":{"a":"","b":"2"},"ExposedPorts":{"80/tcp":{}},"Healthcheck":{"Test":["NONE"],"Retries":3}}"""
    )]
    public void Engines_that_write_the_same_settings_differently_agree(string config) =>
        Assert.Equal(Compute(Config), Compute(config));

    [Theory]
    [InlineData("[\"run\"]", "[\"r\",\"un\"]")]
    [InlineData("\"Cmd\"", "\"Entrypoint\"")]
    [InlineData("A=1", "A=2")]
    [InlineData("\"a\":\"\",", "")]
    [InlineData("80/tcp", "81/tcp")]
    [InlineData("\"Retries\":3", "\"Retries\":4")]
    [InlineData("\"Env\"", "\"User\":\"app\",\"Env\"")]
    public void Each_setting_of_a_container_counts(string part, string replacement) =>
        Assert.NotEqual(Compute(Config), Compute(Config.Replace(part, replacement, StringComparison.Ordinal)));

    [Fact]
    public void The_platform_and_the_layers_count() =>
        Assert.Distinct([Compute(Config), Compute(Config, "arm64"), Compute(Config, layer: "sha256:2")]);

    private static string Compute(string config, string architecture = "amd64", string layer = "sha256:1") =>
        ImageContentId.Compute("linux", architecture, [layer], JsonElement.Parse(config));
}
