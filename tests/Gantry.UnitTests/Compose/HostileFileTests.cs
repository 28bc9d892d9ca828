using Gantry.Compose;
using Gantry.Compose.Reading;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Compose;

/// <summary>Tests S21 to S24, S27 and S56 for files that the compose file references.</summary>
public sealed class HostileFileTests
{
    public static TheoryData<int> Bombs => [.. Enumerable.Range(0, ComposeBombs.NamedFiles.Count)];

    [Theory]
    [MemberData(nameof(Bombs))]
    public void An_expansion_bomb_in_a_referenced_file_is_refused(int index)
    {
        var (text, file, code) = ComposeBombs.NamedFiles[index];

        var result = ComposeReader.Read("s", ComposeBombs.CreateWithFile(text, file));

        Assert.Contains(Assert.IsType<ComposeReadResult.ValidationFailure>(result).Problems, p => p.Code == code);
    }

    [Fact]
    public void The_process_environment_is_not_used_for_interpolation()
    {
        Assert.NotNull(Environment.GetEnvironmentVariable("PATH"));
        var bundle = ComposeText.Bundle("include: [{path: c.yaml, env_file: i.env}]") with
        {
            Files =
            [
                new(
                    "c.yaml",
                    "services: {web: {image: 'a:${I-none}', env_file: [e.env, {path: r.env, format: raw}], label_file: l.txt, extends: {file: b.yaml, service: b}}}"
                ),
                new("b.yaml", "services: {b: {hostname: 'h${PATH}', environment: {PATH: }}}"),
                new("i.env", "I=i${PATH}\nPATH\n"),
                new("e.env", "E=[${PATH}]\nPATH\n"),
                new("r.env", "HOME\nR=${PATH}\n"),
                new("l.txt", "l=[${PATH}]\nPATH\n"),
            ],
        };

        var web = ComposeReader.Read("s", bundle).Service().Container;

        Assert.Equal(("a:i", "h"), (web.Image, web.Hostname));
        Assert.Equal("E=[] R=${PATH}", string.Join(' ', web.Environment.Select(e => $"{e.Key}={e.Value}")));
        Assert.Equal("l=[]", string.Join(' ', web.Labels.Select(e => $"{e.Key}={e.Value}")));
    }

    [Theory]
    [InlineData("../../etc/shadow")]
    [InlineData("/etc/hostname")]
    [InlineData("/proc/self/environ")]
    [InlineData("./sub/../../x/../../etc/hostname")]
    [InlineData("~/.ssh/id_rsa")]
    [InlineData("https://example.com/x")]
    [InlineData("git@github.com:a/b.git")]
    [InlineData("oci://example.com/x")]
    public void A_path_outside_the_bundle_is_not_found(string path)
    {
        string[] texts =
        [
            $"services: {{web: {{image: a, env_file: '{path}'}}}}",
            $"services: {{web: {{image: a, env_file: [{{path: '{path}', format: raw}}]}}}}",
            $"services: {{web: {{image: a, label_file: '{path}'}}}}",
            $"services: {{web: {{image: a, extends: {{file: '{path}', service: web}}}}}}",
            $"include: ['{path}']\nservices: {{web: {{image: a}}}}",
            $"include: [{{path: c.yaml, project_directory: '{path}', env_file: '{path}'}}]\nservices: {{web: {{image: a}}}}",
        ];

        foreach (var text in texts)
        {
            var result = ComposeReader.Read(
                "s",
                ComposeText.Bundle(text) with
                {
                    Files = [new("c.yaml", "services: {c: {image: c}}")],
                }
            );

            Assert.Contains(Assert.IsType<ComposeReadResult.ValidationFailure>(result).Problems, p =>
                p.Code is "file_missing" or "remote_file"
            );
        }
    }

    [Theory]
    [InlineData("/etc/..//", "/")]
    [InlineData("/var/run/../run/docker.sock", "/var/run/docker.sock")]
    [InlineData("../../../../etc", "/etc")]
    [InlineData("./../x", "/x")]
    [InlineData("~/x/../..", "/home")]
    public void A_host_path_is_normalized_in_every_syntax(string source, string path)
    {
        string[] texts =
        [
            $"services: {{web: {{image: a, volumes: ['{source}:/d']}}}}",
            $"services: {{web: {{image: a, volumes: [{{type: bind, source: '{source}', target: /d}}]}}}}",
            $"services: {{base: {{image: a, volumes: ['{source}:/d']}}, web: {{extends: base}}}}",
            $"services: {{web: {{image: a, volumes: ['/ok:/d']}}}}\n---\nservices: {{web: {{volumes: !override ['{source}:/d']}}}}",
            "include: [f.yaml]",
            "services: {web: {extends: {file: f.yaml, service: web}}}",
            $"services: {{web: {{image: a, volumes: ['v:/d']}}}}\nvolumes: {{v: {{driver_opts: {{type: none, o: bind, device: '{source}'}}}}}}",
            $"services: {{web: {{image: a, volumes: ['v:/d']}}}}\nvolumes: {{v: {{driver: local, driver_opts: {{type: none, o: 'rw, rbind', device: '{source}'}}}}}}",
        ];

        foreach (var text in texts)
        {
            var bundle = ComposeText.Bundle(text, new Dictionary<string, string> { ["HOME"] = "/home/me" }) with
            {
                Files = [new("f.yaml", $"services: {{web: {{image: a, volumes: ['{source}:/d']}}}}")],
            };
            var stack = ComposeReader.Read("s", bundle).AssertAccepted();

            Assert.Equal(
                path,
                stack.Volumes.SingleOrDefault()?.Options["device"]
                    ?? stack.Services.Single(s => s.Name == "web").Container.Mounts.Single().Source
            );
        }
    }

    [Fact]
    public void The_device_of_an_included_bind_volume_is_relative_to_its_file()
    {
        var bundle = ComposeText.Bundle("include: [sub/c.yaml]") with
        {
            Files =
            [
                new(
                    "sub/c.yaml",
                    "services: {web: {image: a, volumes: ['v:/d', 'n:/n']}}\nvolumes: {v: {driver_opts: {type: none, o: bind, device: ./data}}, n: {driver_opts: {type: nfs, o: 'addr=x', device: ':/data'}}}"
                ),
            ],
        };

        Assert.Equal(
            [":/data", "/project/sub/data"],
            ComposeReader.Read("s", bundle).AssertAccepted().Volumes.Select(v => v.Options["device"])
        );
    }

    [Theory]
    [InlineData("ports: ['127.0.0.1:8080:80']", "127.0.0.1")]
    [InlineData("ports: ['127.0.0.1:8080-8083:80-83/udp']", "127.0.0.1")]
    [InlineData("ports: ['127.0.0.1::80']", "127.0.0.1")]
    [InlineData("ports: ['[::1]:8080:80']", "::1")]
    [InlineData("ports: ['::1:8080:80']", "::1")]
    [InlineData("ports: [{target: 80, published: 8080, host_ip: 127.0.0.1, mode: host}]", "127.0.0.1")]
    public void A_host_address_is_never_widened(string line, string address)
    {
        string[] texts =
        [
            $"services: {{web: {{image: a, {line}}}}}",
            $"services: {{base: {{image: a, {line}}}, web: {{extends: base}}}}",
            $"services: {{web: {{image: a, {line}}}}}\n---\nservices: {{web: {{{line}}}}}",
            $"include: [f]\nservices: {{web: {{{line}}}}}",
        ];

        foreach (var text in texts)
        {
            var bundle = ComposeText.Bundle(text) with
            {
                Files = [new("f", $"services: {{web: {{image: a, {line}}}}}")],
            };
            var stack = ComposeReader.Read("s", bundle).AssertAccepted();
            var again = ComposeReader
                .Read("s", ComposeText.Bundle(ComposeFileWriter.Write(stack, ComposeOutputFormat.Yaml)))
                .AssertAccepted();

            foreach (var service in stack.Services.Concat(again.Services).Where(s => s.Name == "web"))
                Assert.All(service.Ports.Concat(service.Container.HostPorts), p => Assert.Equal(address, p.HostIp));
        }
    }

    [Theory]
    [InlineData("ports: ['${IP}:8080:80']")]
    [InlineData("ports: [':8080:80']")]
    [InlineData("ports: [{target: 80, published: 8080, host_ip: '${IP}'}]")]
    public void An_address_that_a_variable_left_empty_is_warned_of(string line)
    {
        var result = ComposeText.Web(line);

        Assert.Null(Assert.Single(result.Service().Ports).HostIp);
        Assert.Contains(result.Problems(), p => p is { Code: "open_port", Severity: ProblemSeverity.Warning });
    }
}
