using Gantry.Compose;
using Gantry.Compose.Interpolation;
using Gantry.Compose.Reading;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Compose;

/// <summary>Tests loading rules derived from compose-go's test cases.</summary>
public sealed class LoadingRuleTests
{
    [Theory]
    [InlineData("services: {web: {image: a, environment: {1: b}}}", "yaml_key")]
    [InlineData("services: {123: {image: a}}", "yaml_key")]
    [InlineData("services: {web: {image: a, labels: {true: b}}}", "yaml_key")]
    [InlineData("services: {web: {image: a, environment: [DEBUG = true]}}", "bad_variable")]
    [InlineData("services: {web: {image: a, volumes: [{type: tmpfs, target: /t, tmpfs: {size: 0.5}}]}}", "bad_size")]
    [InlineData("services: {web: {image: a}}\nvolumes: {v: {name: one, external: {name: other}}}", "external_conflict")]
    public void Refused(string text, string code) =>
        Assert.Contains(Assert.IsType<ComposeReadResult.ValidationFailure>(ComposeText.Read(text)).Problems, p =>
            p.Code == code
        );

    [Fact]
    public void A_quoted_number_is_a_valid_key() =>
        Assert.Equal("b", ComposeText.Web("environment: {'1': b}").Service().Container.Environment["1"]);

    [Fact]
    public void Reset_and_override_in_an_extended_file_apply_to_the_base_service_of_that_file()
    {
        var bundle = ComposeText.Bundle(
            "services: {web: {extends: {file: b.yaml, service: middle}, volumes: ['/z:/z']}}"
        ) with
        {
            Files =
            [
                new(
                    "b.yaml",
                    """
                    services:
                      base: {image: i, command: sleep, volumes: ['/x:/x']}
                      middle: {extends: base, command: !reset , volumes: !override ['/y:/y']}
                    """
                ),
            ],
        };

        var web = ComposeReader.Read("s", bundle).Service().Container;

        Assert.Null(web.Command);
        Assert.Equal(["/y", "/z"], web.Mounts.Select(m => m.Target));
    }

    [Fact]
    public void External_resources_tolerate_extra_keys_except_for_volumes()
    {
        var result = ComposeText.Read(
            "services: {web: {image: a, networks: [n]}}\nnetworks: {n: {external: true, driver: overlay, attachable: true}}"
        );

        Assert.Equal(
            ["'driver'", "'attachable'"],
            result.Problems().Where(p => p.Code == "external_conflict").Select(p => p.Message.Split(' ')[4])
        );
        Assert.True(Assert.Single(result.AssertAccepted().Networks).External);
        Assert.Contains(
            ComposeText
                .Read("services: {web: {image: a, secrets: [k]}}\nsecrets: {k: {external: true, labels: {a: b}}}")
                .AssertAccepted()
                .Secrets,
            s => s.External
        );
        Assert.Contains(
            ComposeText
                .Read("services: {web: {image: a, configs: [k]}}\nconfigs: {k: {external: true, file: x}}")
                .AssertAccepted()
                .Configs,
            c => c.External
        );
        Assert.IsType<ComposeReadResult.ValidationFailure>(
            ComposeText.Read("services: {web: {image: a}}\nvolumes: {v: {external: true, driver: local}}")
        );
    }

    [Fact]
    public void An_overlay_network_of_Swarm_is_a_network_over_all_nodes()
    {
        const string Web = "services: {web: {image: a, networks: [n]}}\n";
        var plain = ComposeText.Read(Web + "networks: {n: {driver: overlay, attachable: true}}");
        var tuned = ComposeText.Read(
            Web
                + "networks: {n: {driver_opts: {encrypted: '', com.docker.network.driver.overlay.vxlanid_list: 4098, com.docker.network.driver.mtu: 1200}, driver: overlay}}"
        );

        Assert.True(Assert.Single(plain.AssertAccepted().Networks).SpansNodes);
        Assert.Empty(plain.Problems());
        Assert.Equal(["no_effect", "no_effect"], tuned.Problems().Select(p => p.Code));
    }

    [Theory]
    [InlineData("{type: none, o: bind, device: ./data}", "/project/data")]
    [InlineData("{type: none, o: 'ro,bind', device: ../data}", "/data")]
    [InlineData("{type: none, o: bind, device: /srv/data}", "/srv/data")]
    [InlineData("{type: nfs, o: 'addr=10.0.0.1', device: ':/data'}", ":/data")]
    public void The_device_of_a_local_bind_volume_is_a_path_from_the_project_folder(string options, string device)
    {
        var stack = ComposeText
            .Read(
                $"services: {{web: {{image: a, volumes: ['v:/v']}}}}\nvolumes: {{v: {{driver: local, driver_opts: {options}}}}}"
            )
            .AssertAccepted();

        Assert.Equal(device, Assert.Single(stack.Volumes).Options["device"]);
    }

    // Precedence: the client's variables, then `environment`, then the latest line of this file, then earlier files.
    [Theory]
    [InlineData("HOST=base\nURL=$HOST", "HOST=override\nURL=$HOST", "", "", "override")]
    [InlineData("HOST=base", "URL=$HOST", "", "", "base")]
    [InlineData("HOST=base", "HOST=override\nURL=$HOST", "HOST: service", "", "service")]
    [InlineData("HOST=base", "HOST=override\nURL=$HOST", "HOST: service", "client", "client")]
    public void Env_file_interpolation_looks_up_client_variables_first(
        string first,
        string second,
        string environment,
        string client,
        string url
    )
    {
        var bundle = ComposeText.Bundle(
            $"services: {{web: {{image: a, env_file: [a.env, b.env], environment: {{{environment}}}}}}}"
        ) with
        {
            Files = [new("a.env", first), new("b.env", second)],
            Variables = client.Length > 0 ? new Dictionary<string, string> { ["HOST"] = client } : [],
        };

        Assert.Equal(url, ComposeReader.Read("s", bundle).Service().Container.Environment["URL"]);
    }

    [Fact]
    public void Hosts_may_have_several_addresses_and_brackets_around_any_of_them() =>
        Assert.Equal(
            ["db:10.0.0.5", "db:10.0.0.6", "six:::1"],
            ComposeText.Web("extra_hosts: ['db=10.0.0.5,[10.0.0.6]', 'six=[::1]']").Service().Container.ExtraHosts
        );

    // As in compose-go, each file sees the variables of earlier files until it overrides them.
    [Fact]
    public void A_later_dotenv_file_sees_earlier_variables_but_prefers_its_own()
    {
        var earlier = new Dictionary<string, string> { ["HOST"] = "localhost", ["PORT"] = "80" };

        var values = DotenvParser
            .Parse("b.env", "HOST=example.com\nURL=http://${HOST}:${PORT}", static _ => null, earlier)
            .Values;

        Assert.Equal("http://example.com:80", values["URL"]);
    }

    [Fact]
    public void A_cached_file_still_reports_its_syntax_error()
    {
        var (yamlCache, files) = (new ParsedYamlCache(), ComposeText.Bundle("services: [").ComposeFiles);

        Assert.Empty(ComposeFileReferences.Collect(files, new Dictionary<string, string>(), yamlCache).Files);
        Assert.Contains(
            ComposeReader.Read("s", ComposeText.Bundle("") with { ComposeFiles = files }, yamlCache).Problems(),
            p => p.Code == "yaml_syntax"
        );
    }
}
