using System.Text;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Compose.Projects;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Client;

/// <summary>The values of configs and secrets, as a deploy takes them along.</summary>
public sealed class SecretFileReaderTests : IDisposable
{
    private const string Compose = """
        services: {web: {image: x, configs: [conf, said, set], secrets: [key, token]}}
        configs: {conf: {file: './conf/${KIND}.conf'}, said: {content: hello}, set: {environment: SET}, unused: {file: ./nowhere}}
        secrets: {key: {file: ./key.bin}, token: {environment: TOKEN}, there: {external: true}}
        """;

    private readonly TempFolder _project = new();

    public void Dispose() => _project.Dispose();

    [Fact]
    public async Task Secret_file_contents_are_sent_only_if_a_service_uses_them()
    {
        byte[] key = [0x00, 0xFF, 0xFE, 0x80];
        _project.Write("compose.yaml", Compose);
        _project.Write("conf/app.conf", "listen = ä\n");
        await File.WriteAllBytesAsync(
            Path.Combine(_project.Path, "key.bin"),
            key,
            TestContext.Current.CancellationToken
        );

        var bundle = (await GatherAsync()).Bundle;

        Assert.Equal(["./conf/app.conf", "./key.bin"], bundle.Files.Select(f => f.Path));
        Assert.Equal("listen = ä\n", Encoding.UTF8.GetString(bundle.Files[0].GetBytes()));
        Assert.Equal(("listen = ä\n", false), (bundle.Files[0].Content, bundle.Files[0].IsBase64));
        Assert.Equal(key, bundle.Files[1].GetBytes());
        Assert.Equal(
            ["KIND=app", "SET=s", "TOKEN=t"],
            bundle.Variables.Select(v => $"{v.Key}={v.Value}").Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task A_secret_file_that_is_missing_or_outside_the_project_is_refused_by_name()
    {
        _project.Write(
            "project/compose.yaml",
            "services: {web: {image: x, secrets: [key]}}\nsecrets: {key: {file: ../key}}\n"
        );

        var outside = await Assert.ThrowsAsync<CliException>(() => GatherAsync("project"));
        var missing = await Assert.ThrowsAsync<CliException>(() => GatherAsync("project", allowsOutside: true));
        _project.Write("key", "k");
        var found = await GatherAsync("project", allowsOutside: true);

        Assert.StartsWith(
            "The secret file ../key is outside the project directory ",
            outside.Message,
            StringComparison.Ordinal
        );
        Assert.Matches(@"secret file \.\./key .*not exist", missing.Message);
        Assert.Equal("k", Assert.Single(found.Bundle.Files).Content);
    }

    [Fact]
    public async Task Validate_checks_that_secret_files_exist_without_reading_them()
    {
        _project.Write(
            "compose.yaml",
            "name: shop\nservices: {web: {image: x, configs: [a, b]}}\nconfigs: {a: {file: ./a}, b: {file: /etc/hostname}}\n"
        );

        var result = await new CliRun(home: _project.Path).RunAsync("validate");

        Assert.Equal(0, result.ExitCode);
        Assert.Matches(@"rejected.* \./a .*not exist", result.Error);
        Assert.Contains(
            "A deploy would be rejected: The config file /etc/hostname is outside the project directory ",
            result.Error,
            StringComparison.Ordinal
        );
    }

    private Task<GatheredComposeBundle> GatherAsync(string folder = ".", bool allowsOutside = false)
    {
        var run = new CliRun(home: Path.Combine(_project.Path, folder))
        {
            ["KIND"] = "app",
            ["SET"] = "s",
            ["TOKEN"] = "t",
            ["OTHER"] = "o",
        };
        return new LocalProject(
            run.CreateEnvironment(Stream.Null, Stream.Null),
            new([], [], [], "shop", null, allowsOutside)
        ).GatherWholeAsync(TestContext.Current.CancellationToken);
    }
}
