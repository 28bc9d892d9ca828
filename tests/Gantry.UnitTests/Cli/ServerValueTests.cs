using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli;

public sealed class ServerValueTests
{
    [Theory]
    [InlineData("--api-listen ::1", "--api-listen '::1' is not a valid address and port.")]
    [InlineData("--api-listen 127.0.0.1", "--api-listen '127.0.0.1' is not a valid address and port.")]
    [InlineData("--telemetry-listen 127.0.0.1:0", "--telemetry-listen '127.0.0.1:0' is not a valid address and port.")]
    [InlineData("--dns-listen here:53", "--dns-listen 'here:53' is not a valid address and port.")]
    [InlineData("--advertise not/an-address", "--advertise 'not/an-address' is not a valid IP address or DNS name.")]
    [InlineData("--advertise 192.0.2.1:4000", "--advertise '192.0.2.1:4000' is not a valid IP address or DNS name.")]
    [InlineData("--name bad;name", "--name 'bad;name' is not a valid node name.")]
    [InlineData("--name -n", "--name '-n' is not a valid node name.")]
    public async Task An_invalid_value_is_refused_before_anything_is_created(string flags, string message)
    {
        using var home = new TempFolder();
        var data = Path.Combine(home.Path, "data");

        var result = await new CliRun(home: home.Path).RunAsync(["server", "--data-dir", data, .. flags.Split(' ')]);

        Assert.Equal(2, result.ExitCode);
        Assert.StartsWith($"error: {message}\nhint: ", result.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(data));
    }

    [Fact]
    public async Task A_socket_whose_path_is_too_long_is_refused_with_its_length()
    {
        using var home = new TempFolder();

        var result = await new CliRun(home: home.Path).RunAsync(
            "server",
            "--data-dir",
            home.Path,
            "--socket",
            $"/run/{new string('s', 103)}"
        );

        Assert.Equal(2, result.ExitCode);
        Assert.Contains("108 bytes long; the limit for socket paths is 107", result.Error, StringComparison.Ordinal);
    }
}
