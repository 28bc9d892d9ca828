using Gantry.Cli.Output;
using Gantry.Compose;
using Gantry.Compose.Mapping;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Compose;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Tasks;

/// <summary>A secret arrives whole or is refused by name, and no message quotes it.</summary>
public sealed class SecretValueTests
{
    private const string Encrypted =
        "PW=ENC[AES256_GCM,data:AA==,type:str]\nsops_mac=ENC[AES256_GCM,data:AA==,type:str]\n";
    private const string FromFile = "file: ./k";
    private const string FromLine = "file: ./k, x-gantry: {variable: PW}";

    [Fact]
    public async Task A_value_that_would_arrive_empty_cut_or_encrypted_is_refused_by_name()
    {
        await using var cluster = await TestCluster.StartAsync();
        (string Service, string Secret, string File, string Text, string Named)[] rows =
        [
            ("environment: ['A=${PW}']", "", ".env", Encrypted, "PW"),
            ("environment: ['A=${PW:-default}']", "", ".env", Encrypted, "PW"),
            ("environment: [PW]", "", ".env", Encrypted, "PW"),
            ("env_file: a.env, command: 'db://${PW}@db'", "", "a.env", Encrypted, "PW"),
            ("env_file: a.env, environment: [PW]", "", "a.env", Encrypted, "PW"),
            ("environment: {PW: 'ENC[AES256_GCM,data:AA==]'}", "", "k", "", "PW"),
            ("volumes: ['./a.env:/a:ro']", "", "a.env", Encrypted, "./a.env"),
            ("volumes: ['./conf:/a']", "", "conf/a.env", Encrypted, "./conf/a.env"),
            ("env_file: a.env", "", "a.env", "PW='hunter2", "PW"),
            ("env_file: a.env", "", "a.env", "PW=a${hunter2", "PW"),
            ("secrets: [k]", FromFile, "k", "\n", "shop_k"),
            ("secrets: [k]", FromFile, "k", "\0GITCRYPT\0hunter2", "shop_k"),
            ("secrets: [k]", "environment: PW", ".env", "PW=", "shop_k"),
            ("secrets: [k]", "environment: PW", ".env", "PW=a$hunter2", "PW"),
            ("secrets: [k]", FromLine, "k", "PW=a$hunter2", "PW"),
            ("secrets: [k]", FromLine, "k", "A=a$hunter2\nPW=${A}", "PW"),
            ("secrets: [k]", FromLine, "k", "PW=a\nOTHER=\"hunter2", "OTHER"),
        ];
        foreach (var row in rows)
        {
            cluster.WriteFile(row.File, row.Text);
            cluster.WriteFile("compose.yaml", Compose(row.Service, row.Secret));

            var result = await cluster.TryRunAsync("deploy shop");

            Assert.True(result.ExitCode == ExitCode.Validation, $"{row}: {result.Error}");
            Assert.Contains(row.Named, result.Error, StringComparison.Ordinal);
            Assert.DoesNotContain("hunter2", result.Out + result.Error, StringComparison.Ordinal);
            File.Delete(cluster.GetClientPath(row.File));
        }

        cluster.WriteFile("k", "");
        cluster.WriteFile("conf/a.env", Encrypted);
        await cluster.RunAsync("secret set own k", ExitCode.Error);
        await cluster.DeployAsync(
            "shop",
            Compose("secrets: [k], volumes: ['./conf:/a:ro']", "file: ./k, x-gantry: {unchecked: true}")
                + "\nx-gantry: {keep_encrypted: [conf/]}"
        );
        var web = cluster.RunningContainers().Single();
        Assert.Equal(("", Encrypted), (web.ReadFile("/run/secrets/k"), web.ReadFile("/a/a.env")));
    }

    [Fact]
    public async Task Neither_a_container_nor_its_engine_gets_a_value_into_a_message()
    {
        await using var cluster = await TestCluster.StartAsync();
        const string Said = "refused hunter2 and hunter3";
        cluster.WriteFile("k", "url: db://shop:hunter2@db/shop\ntoken: 'hunter3'\n");
        SimulatedImage[] images =
        [
            new()
            {
                RunsFor = TimeSpan.Zero,
                ExitCode = 1,
                Output = [Said],
            },
            new() { StartError = Said },
        ];
        cluster.AddImage("app", variables => images[variables["N"] == "0" ? 0 : 1]);

        foreach (var number in (int[])[0, 1])
        {
            var result = await cluster.DeployAsync(
                $"shop{number}",
                Compose($"secrets: [k], environment: [N={number}]", FromFile, "app"),
                exitCode: ExitCode.DeploymentFailed
            );
            Assert.Contains("refused *** and ***", result.Error, StringComparison.Ordinal);
            foreach (var command in (string[])["events", "deployment ls -o json", $"ps shop{number} -o json"])
                Assert.DoesNotContain("hunter", (await cluster.RunAsync(command)).Out, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_file_of_a_secret_may_be_anywhere_in_the_checkout_and_stays_private_for_its_reader()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.WriteFile("shop/.git/config", "token");
        cluster.WriteFile("shop/pw", "hunter2");
        cluster.WriteFile("pw", "outside");
        const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        File.SetUnixFileMode(cluster.GetClientPath("shop/pw"), Private);

        await DeployAsync("../../pw", "", ExitCode.Validation);
        await DeployAsync("../.git/config", "", ExitCode.Validation);
        await DeployAsync("../pw", "", ExitCode.Ok);
        Assert.True(
            File.GetUnixFileMode(cluster.RunningContainers().Single().Resolve("/run/secrets/k"))
                .HasFlag(UnixFileMode.OtherRead)
        );

        // Only root could give the file to another user, so this reads the spec instead of the container.
        await DeployAsync("../pw", "user: '999', scale: 0", ExitCode.Ok);
        var config = (await cluster.RunAsync("stack config --deployed shop")).Out;
        Assert.Matches("mode: \\W?(0o?600|384)", config);
        Assert.Matches("uid: \\W?999", config);

        Task DeployAsync(string path, string keys, int exitCode)
        {
            cluster.WriteFile("shop/deploy/compose.yaml", Compose($"secrets: [k], {keys}", $"file: {path}"));
            return cluster.RunAsync("deploy shop -f shop/deploy/compose.yaml", exitCode);
        }
    }

    [Theory]
    [InlineData("600", 999, 999, "999:999 600")]
    [InlineData("640", 0, 999, "0:999 640")]
    [InlineData("600", 1000, 1000, ": 444")]
    [InlineData("600", 0, 0, ": 444")]
    [InlineData("644", 999, 999, ": 444")]
    [InlineData("755", 1000, 1000, ": 555")]
    public void An_owner_that_was_set_for_the_container_is_kept(string mode, uint user, uint group, string expected)
    {
        var file = SecretFilePermissions.Describe(
            new("./k", "key"),
            Convert.ToInt32(mode, 8),
            new(user, group),
            checkout: new(1000, 1000)
        );

        var stack = ComposeReader
            .Read("shop", ComposeText.Bundle(Compose("secrets: [k]", FromFile)) with { Files = [file] })
            .AssertAccepted();

        var mount = stack.Services[0].Container.Secrets[0];
        Assert.Equal(
            expected,
            $"{mount.Uid}:{mount.Gid} {(mount.Mode is { } bits ? Convert.ToString(bits, 8) : "444")}"
        );
    }

    private static string Compose(string service, string secret, string image = "sim:runs") =>
        $"services: {{web: {{image: '{image}', {service}}}}}"
        + (secret.Length == 0 ? "" : $"\nsecrets: {{k: {{{secret}}}}}");
}
