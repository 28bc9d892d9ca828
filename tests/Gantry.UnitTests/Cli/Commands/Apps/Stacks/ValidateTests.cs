using System.Text.Json;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands.Apps.Stacks;

public sealed class ValidateTests : IDisposable
{
    private readonly TempFolder _project = new();

    public void Dispose() => _project.Dispose();

    [Fact]
    public async Task All_problems_of_all_files_are_reported_at_once()
    {
        _project.Write(
            "compose.yaml",
            "include: [sub/more.yaml]\nservices:\n  web:\n    image: x\n    enviroment: [A=b]\n    env_file: bad.env\n"
        );
        _project.Write("sub/more.yaml", "services:\n  db:\n    image: y\n    ports: [a]\n");
        _project.Write("bad.env", "A B=c\n");

        var result = await RunAsync("validate", "-f", "compose.yaml");

        Assert.Equal(7, result.ExitCode);
        Assert.Contains(
            "compose.yaml:5:5: error: Unknown key 'enviroment' in services.web. [unknown_key]",
            result.Error
        );
        Assert.Contains("Did you mean `environment`?", result.Error);
        Assert.Contains(
            "sub/more.yaml:4:13: error: services.db.ports[0] 'a' is not a valid port mapping",
            result.Error
        );
        Assert.Contains("    4 |     ports: [a]\n", result.Error);
        Assert.Contains("bad.env:1:1: error:", result.Error);
        Assert.DoesNotContain("B=c", result.Error);
    }

    [Fact]
    public async Task A_pre_deploy_command_is_not_counted_as_a_service()
    {
        _project.Write(
            "compose.yaml",
            "name: shop\nservices: {web: {image: x, x-gantry: {release: {pre_deploy: ./migrate}}}}\n"
        );

        Assert.StartsWith("Stack shop: 1 service,", (await RunAsync("validate")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Strict_turns_warnings_into_errors()
    {
        _project.Write("compose.yaml", "name: shop\nversion: '3'\nservices: {web: {image: x}}\n");

        var lax = await RunAsync("validate");
        var strict = await RunAsync("validate", "--strict");

        Assert.Equal((0, "Stack shop: 1 service, no errors, 1 warning.\n"), (lax.ExitCode, lax.Out));
        Assert.Contains("warning: The key 'version' is obsolete", lax.Error);
        Assert.Equal((7, ""), (strict.ExitCode, strict.Out));
        Assert.Contains("The key 'version' is obsolete", strict.Error);
    }

    [Fact]
    public async Task Validate_reports_problems_that_would_fail_a_deploy()
    {
        _project.Write(
            "compose.yaml",
            "name: shop\nservices: {web: {image: x, secrets: [key]}, vpn: {image: v, network_mode: 'container:web'}}\nsecrets: {key: {file: ./key}}\n"
        );
        _project.Write("key", "k");

        var text = await RunAsync("validate", "--strict");
        var json = await RunAsync("validate", "-o", "json");

        Assert.Equal(
            (0, "Stack shop: 2 services, no problems found, but a deploy would be rejected.\n"),
            (text.ExitCode, text.Out)
        );
        Assert.Contains(
            "A deploy would be rejected: Service 'vpn' has 'network_mode: container:web'",
            text.Error,
            StringComparison.Ordinal
        );
        var report = JsonDocument.Parse(json.Out).RootElement;
        Assert.True(report.GetProperty("valid").GetBoolean());
        Assert.Equal(1, report.GetProperty("deployRefusals").GetArrayLength());
    }

    [Fact]
    public async Task Strict_does_not_fail_on_notes()
    {
        _project.Write("compose.yaml", "name: shop\nservices: {web: {image: x, container_name: front}}\n");

        var text = await RunAsync("validate", "--strict");
        var json = await RunAsync("validate", "--strict", "-o", "json");

        Assert.Equal((0, "Stack shop: 1 service, no problems found.\n"), (text.ExitCode, text.Out));
        Assert.Contains(
            "compose.yaml:2:44: note: services.web.container_name: other services can reach this service as 'front'",
            text.Error,
            StringComparison.Ordinal
        );
        var report = JsonDocument.Parse(json.Out).RootElement;
        Assert.True(report.GetProperty("valid").GetBoolean());
        Assert.Equal("note", report.GetProperty("problems")[0].GetProperty("severity").GetString());
    }

    [Theory]
    [InlineData("services: {web: {image: x}}", "", 0, true, "web", "")]
    [InlineData(
        "version: '3'\nservices: {web: {image: x}}",
        "",
        0,
        true,
        "web",
        "warning version_obsolete 1:10 'version: '3''"
    )]
    [InlineData(
        "version: '3'\nservices: {web: {image: x}}",
        "--strict",
        7,
        false,
        "web",
        "error version_obsolete 1:10 'version: '3''"
    )]
    [InlineData(
        "services:\n  web: {image: x, prots: []}",
        "",
        7,
        false,
        "",
        "error unknown_key 2:19 '  web: {image: x, prots: []}' Did you mean `ports`?"
    )]
    [InlineData(
        "a: b: c",
        "",
        7,
        false,
        "",
        "error yaml_syntax 1:5 'a: b: c' Quote the value if it contains ': ', or check the indentation."
    )]
    public async Task Results_are_available_as_JSON(
        string text,
        string option,
        int code,
        bool valid,
        string services,
        string problems
    )
    {
        _project.Write("compose.yaml", text);

        var result = await RunAsync([
            "validate",
            "-o",
            "json",
            .. option.Split(' ', StringSplitOptions.RemoveEmptyEntries),
        ]);

        var report = JsonDocument.Parse(result.Out).RootElement;
        var reported = report
            .GetProperty("problems")
            .EnumerateArray()
            .Select(p =>
                $"{p.GetProperty("severity")} {p.GetProperty("code")} {p.GetProperty("line")}:{p.GetProperty("column")} '{p.GetProperty("quote")}' {(p.GetProperty("code").GetString() == "version_obsolete" ? "" : p.GetProperty("hint"))}".Trim()
            );
        Assert.Equal(
            (code, valid, services, problems, ""),
            (
                result.ExitCode,
                report.GetProperty("valid").GetBoolean(),
                string.Join(' ', report.GetProperty("services").EnumerateArray()),
                string.Join('\n', reported),
                result.Error
            )
        );
    }

    [Theory]
    [InlineData("-o", "table", "-o table: must be text or json.")]
    [InlineData("-q", "-ojson", "cannot be used with --output")]
    public async Task Unsupported_output_formats_are_refused(string first, string second, string message)
    {
        _project.Write("compose.yaml", "services: {web: {image: x}}");

        var result = await RunAsync("validate", first, second);

        Assert.Equal(2, result.ExitCode);
        Assert.Contains(message, result.Error);
    }

    private Task<CliResult> RunAsync(params string[] args) => new CliRun(home: _project.Path).RunAsync(args);
}
