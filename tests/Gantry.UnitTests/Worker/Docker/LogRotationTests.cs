using Gantry.Testing.Compose;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.UnitTests.Worker.Docker;

public sealed class LogRotationTests
{
    [Theory]
    [InlineData("{driver: json-file}", "max-file=3 max-size=10m")]
    [InlineData("{options: {tag: web}}", "max-file=3 max-size=10m tag=web")]
    [InlineData("{options: {max-file: '9'}}", "max-file=9 max-size=10m")]
    [InlineData("{options: {max-size: 1g}}", "max-size=1g")]
    [InlineData("{driver: journald}", "")]
    public void A_log_file_rotates_at_the_default_size_unless_the_file_sets_another(string logging, string options)
    {
        var container = ComposeText.Web($"logging: {logging}").Service().Container;

        var sent = HostConfigBuilder.Build(container, [], network: null).LogConfig!.Config!;

        Assert.Equal(options, string.Join(' ', sent.Select(option => $"{option.Key}={option.Value}").Order()));
    }
}
