using System.Text;
using Gantry.Cli.Client;
using Gantry.Model.Stacks;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Client;

public sealed class DockerLoginReaderTests : IDisposable
{
    private readonly TempFolder _home = new();
    private readonly MemoryStream _errors = new();

    public void Dispose()
    {
        _home.Dispose();
        _errors.Dispose();
    }

    [Fact]
    public async Task Reads_logins_only_for_the_requested_hosts()
    {
        var (hub, other) = (Encode("ana:pa:ss"), Encode("ben:x"));
        Configure(
            $$$"""{"auths":{"https://index.docker.io/v1/":{"auth":"{{{hub}}}"},"r.example:5000":{"auth":"{{{other}}}"}},"other":1}"""
        );

        var logins = await FindAsync("docker.io", "unknown.example");

        Assert.Equal([new RegistryLogin("docker.io", "ana", "pa:ss")], logins);
    }

    [Fact]
    public async Task Asks_the_credential_helper_of_the_host()
    {
        Helper(
            "docker-credential-keys",
            "read server; echo \"{\\\"ServerURL\\\":\\\"$server\\\",\\\"Username\\\":\\\"ana\\\",\\\"Secret\\\":\\\"from $server\\\"}\""
        );
        Helper("docker-credential-tokens", "cat >/dev/null; echo '{\"Username\":\"<token>\",\"Secret\":\"t\"}'");
        Configure("""{"credHelpers":{"t.example":"tokens"},"credsStore":"keys","auths":{"r.example":{}}}""");

        var logins = await FindAsync("r.example", "t.example");

        Assert.Equal(
            [new RegistryLogin("r.example", "ana", "from r.example"), new RegistryLogin("t.example", "", "", "t")],
            logins
        );
    }

    [Fact]
    public async Task A_credential_helper_without_a_matching_login_is_not_an_error()
    {
        Helper("docker-credential-keys", "echo 'credentials not found in native keychain'; exit 1");
        Configure("""{"credsStore":"keys"}""");

        Assert.Empty(await FindAsync("r.example"));
        Assert.Equal("", Errors());
    }

    [Theory]
    [InlineData("""{"credsStore":"missing"}""", "docker-credential-missing")]
    [InlineData("""{"credsStore":"../evil"}""", "../evil")]
    [InlineData("""{"auths":{"r.example":{"auth":"%%%"}}}""", "r.example")]
    [InlineData("{ no json", ".docker/config.json")]
    public async Task A_failure_to_read_logins_is_a_warning(string config, string warning)
    {
        Configure(config);

        Assert.Empty(await FindAsync("r.example"));
        Assert.Contains(warning, Errors());
    }

    private static string Encode(string pair) => Convert.ToBase64String(Encoding.UTF8.GetBytes(pair));

    private void Configure(string json) => _home.Write(".docker/config.json", json);

    private void Helper(string name, string script)
    {
        var path = _home.Write($"bin/{name}", $"#!/bin/sh\n{script}\n");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    private Task<IReadOnlyList<RegistryLogin>> FindAsync(params string[] hosts)
    {
        var run = new CliRun(home: _home.Path) { ["PATH"] = $"{_home.Path}/bin:/usr/bin:/bin" };
        return new DockerLoginReader(run.CreateEnvironment(Stream.Null, _errors)).ReadLoginsAsync(
            hosts,
            TestContext.Current.CancellationToken
        );
    }

    private string Errors() => Encoding.UTF8.GetString(_errors.ToArray());
}
