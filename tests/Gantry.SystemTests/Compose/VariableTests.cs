using System.Net;
using Gantry.Cli.Output;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Compose;

/// <summary>Tests the server's <c>GANTRY_*</c> variables and their precedence.</summary>
public sealed class VariableTests(SharedServer shared, LocalEngine engine) : IClassFixture<SharedServer>
{
    private readonly ServerProcess _server = shared.Process;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_server_takes_its_settings_from_variables_and_a_flag_wins()
    {
        var ports = Ports.FindFree(2);
        var (data, socket, api) = (
            Path.Combine(_server.Folder, "own"),
            Path.Combine(_server.Folder, "own.sock"),
            $"127.0.0.1:{ports[0]}"
        );
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var telemetry = HttpStatusCode.NoContent;
        var command = new GantryCommand(_server.Folder)
        {
            ["GANTRY_DATA_DIR"] = data,
            ["GANTRY_SOCKET"] = socket,
            ["GANTRY_ENGINE"] = $"unix://{engine.Address.SocketPath}",
            ["GANTRY_API_LISTEN"] = api,
            ["GANTRY_TELEMETRY_LISTEN"] = $"127.0.0.1:{ports[1]}",
            ["GANTRY_DNS_LISTEN"] = "off",
            ["GANTRY_ADVERTISE"] = "gantry.test",
            ["GANTRY_NAME"] = "variable",
            ["GANTRY_CONFIG"] = Path.Combine(_server.Folder, "own.yaml"),
        };

        var exitCode = await command.WatchAsync(
            ["server", "--name", "flag"],
            async line =>
            {
                if (!line.Contains($"Node flag started: control API on {socket} and {api}", StringComparison.Ordinal))
                    return false;
                using var response = await http.GetAsync(new Uri($"http://127.0.0.1:{ports[1]}/health"), Ct);
                telemetry = response.StatusCode;
                return true;
            },
            Ct
        );

        Assert.Equal((0, HttpStatusCode.OK), (exitCode, telemetry));
        Assert.True(File.Exists(Path.Combine(data, "state.db")));
        Assert.Contains(
            $"https://gantry.test:{ports[0]}",
            await File.ReadAllTextAsync(Path.Combine(_server.Folder, "own.yaml"), Ct),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_invalid_variable_is_refused_unless_a_flag_overrides_it()
    {
        var command = new GantryCommand(_server.Folder)
        {
            ["GANTRY_ENGINE"] = "tcp://127.0.0.1:2375",
            ["GANTRY_SOCKET"] = _server.SocketPath,
        };
        string[] server = ["server", "--data-dir", Path.Combine(_server.Folder, "refused")];

        var invalid = (await command.RunAsync(Ct, server)).Expect(ExitCode.Usage);
        var right = (await command.RunAsync(Ct, [.. server, "--engine", $"unix://{engine.Address.SocketPath}"])).Expect(
            1
        );

        Assert.Contains("tcp://127.0.0.1:2375", invalid.Errors, StringComparison.Ordinal);
        Assert.Contains("Another Gantry server already listens", right.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_takes_its_settings_from_a_file_and_variables_and_flags_win()
    {
        var ports = Ports.FindFree(2);
        var file = Path.Combine(_server.Folder, "gantry.yaml");
        await File.WriteAllTextAsync(
            file,
            $"""
            # As in /etc/gantry/gantry.yaml
            data-dir: {_server.Folder}/filed
            socket: {_server.Folder}/filed.sock
            engine: "unix://{engine.Address.SocketPath}"
            api-listen: 127.0.0.1:{ports[0]}
            telemetry-listen: 127.0.0.1:{ports[1]}
            dns-listen: off
            advertise: file.test
            name: file
            """,
            Ct
        );
        var command = new GantryCommand(_server.Folder)
        {
            ["GANTRY_ADVERTISE"] = "variable.test",
            ["GANTRY_CONFIG"] = Path.Combine(_server.Folder, "filed.yaml"),
        };

        var exitCode = await command.WatchAsync(
            ["server", "--config", file, "--name", "flag"],
            line =>
                Task.FromResult(
                    line.Contains(
                        $"Node flag started: control API on {_server.Folder}/filed.sock and 127.0.0.1:{ports[0]}",
                        StringComparison.Ordinal
                    )
                ),
            Ct
        );

        Assert.Equal(0, exitCode);
        Assert.True(File.Exists(Path.Combine(_server.Folder, "filed", "state.db")));
        Assert.Contains(
            $"https://variable.test:{ports[0]}",
            await File.ReadAllTextAsync(Path.Combine(_server.Folder, "filed.yaml"), Ct),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("name: a\ncolour: blue\n", ":2:1: error: Unknown setting 'colour'. Settings: data-dir, engine,")]
    [InlineData("api_listen: 127.0.0.1:1\n", ":1:1: error: Unknown setting 'api_listen'. Did you mean api-listen?")]
    [InlineData("name: [a]\n", ":1:7: error: name must be a single value, but it is a list.")]
    [InlineData("- name\n", ":1:1: error: This file is a list")]
    [InlineData("name: [\n", "error: Invalid YAML")]
    [InlineData("name: a b\n", "--name 'a b'")]
    [InlineData(null, "Cannot read the configuration file: Could not find file")]
    public async Task An_invalid_configuration_prevents_startup(string? text, string reason)
    {
        var file = Path.Combine(_server.Folder, "wrong.yaml");
        if (text is null)
            File.Delete(file);
        else
            await File.WriteAllTextAsync(file, text, Ct);

        var outcome = await new GantryCommand(_server.Folder).RunAsync(
            Ct,
            ["server", "--config", file, "--data-dir", Path.Combine(_server.Folder, "wrong")]
        );

        Assert.Contains(reason, outcome.Expect(ExitCode.Usage).Errors, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(_server.Folder, "wrong")));
    }
}
