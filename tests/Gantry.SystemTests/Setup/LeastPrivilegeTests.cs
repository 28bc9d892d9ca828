using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gantry.Client.Routes;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Setup;

/// <summary>Tests that the server and its users work with minimal privileges.</summary>
public sealed partial class LeastPrivilegeTests(LocalEngine engine)
{
    private const string Web = "image: 'busybox:1.36', init: true, command: sleep 100000";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <summary>S49.</summary>
    [Fact]
    public async Task With_the_capabilities_of_its_unit_and_any_umask_the_server_works_and_its_files_are_private()
    {
        var allowed = ReadUnitCapabilities();
        await using var server = await ServerProcess.StartAsync(
            new ServerPlace(engine.Engine, engine.Address.SocketPath)
            {
                Tracer = CreateWrapper(allowed, "--no-new-privs"),
            },
            Ct
        );
        var stack = RandomStack.CreateName("least");

        await server.DeployAndWaitAsync(
            stack,
            $"services: {{web: {{{Web}, configs: [c], ports: ['8080']}}}}\nconfigs: {{c: {{content: text}}}}",
            Ct
        );

        Assert.Equal(
            "text",
            (await GetAdmin(server).RunAsync(Ct, "exec", $"{stack}_web", "cat", "/c")).ExpectSuccess().Output
        );
        Assert.Empty(allowed.Intersect(["CAP_SYS_MODULE", "CAP_SYS_RAWIO", "CAP_MKNOD"]));
        Assert.Equal(
            "",
            await HostTool.RunAsync(
                Ct,
                "find",
                server.DataDirectory,
                server.ConfigPath,
                "-xdev",
                "-path",
                "*/files/*",
                "-prune",
                "-o",
                "(",
                "-type",
                "f",
                "-o",
                "-type",
                "d",
                ")",
                "-perm",
                "/077",
                "-printf",
                "%m %p\\n"
            )
        );
    }

    /// <summary>S51.</summary>
    [Fact]
    public async Task Where_the_cluster_forbids_root_a_deployer_runs_commands_as_the_containers_user_alone()
    {
        await using var server = await ServerProcess.StartAsync(engine, Ct);
        var (admin, deployer, stack) = (
            GetAdmin(server),
            await server.CreateDeployerAsync(Ct),
            RandomStack.CreateName("root")
        );
        await server.DeployAndWaitAsync(
            stack,
            $"services: {{web: {{{Web}, user: '1000', security_opt: [no-new-privileges]}}, old: {{{Web}}}}}",
            Ct
        );
        string[] asRoot = ["exec", "--user", "0", $"{stack}_web", "id", "-u"];
        Assert.Equal("0\n", (await deployer.RunAsync(Ct, asRoot)).ExpectSuccess().Output);

        (await admin.RunAsync(Ct, "cluster", "update", "--run-as-non-root")).ExpectSuccess();

        Assert.Equal(
            "1000\n",
            (await deployer.RunAsync(Ct, "exec", $"{stack}_web", "id", "-u")).ExpectSuccess().Output
        );
        var denied = await deployer.RunAsync(Ct, asRoot);
        Assert.True(
            denied is { ExitCode: not 0, Output: "" }
                && denied.Errors.Contains("--allow-add 'user=root'", StringComparison.Ordinal),
            denied.Output + denied.Errors
        );
        await server.WaitUntilAsync(
            async ct =>
                (await server.Api.GetTextAsync(EventApi.List.WithQuery("type", "request.refused"), ct)).Contains(
                    "/exec",
                    StringComparison.Ordinal
                ),
            Eventually.WaitTimeout,
            "the attempt is on record",
            Ct
        );
        Assert.Contains(
            "--allow-add 'user=root'",
            (await deployer.RunAsync(Ct, "exec", $"{stack}_old", "id", "-u")).Errors,
            StringComparison.Ordinal
        );
        Assert.Equal("0\n", (await admin.RunAsync(Ct, asRoot)).ExpectSuccess().Output);
    }

    /// <summary>S26 and S52: this also applies to administrators.</summary>
    [Fact]
    public async Task Requests_cannot_modify_objects_that_Gantry_does_not_own()
    {
        await using var server = await ServerProcess.StartAsync(engine, Ct);
        await using var foreign = await ForeignThings.MakeAsync(engine, Ct);
        await server.WaitForLocalNodeAsync(Ct);
        var before = await foreign.ListAsync(Ct);
        var (container, volume, network) = foreign.Names;
        var stack = RandomStack.CreateName("takes");
        using var http = new HttpClient(UnixSocketHttp.CreateHandler(server.SocketPath))
        {
            BaseAddress = new Uri("http://gantry"),
        };
        var paths = JsonNode.Parse(
            await HostTool.RunAsync(Ct, "curl", "-sf", "--noproxy", "*", $"{server.Telemetry}openapi/v1.json")
        )!["paths"]!.AsObject();

        await server.DeployAndWaitAsync(
            stack,
            $"services: {{web: {{{Web}, volumes: ['v:/v']}}}}\nvolumes: {{v: {{name: {volume}}}}}",
            Ct
        );
        await server.Api.DeployAsync(
            stack,
            $"services: {{web: {{{Web}, container_name: {container}, networks: [n]}}}}\nnetworks: {{n: {{name: {network}}}}}",
            Ct
        );
        await server.WaitUntilAsync(
            async ct => (await server.Api.GetTasksAsync(stack, all: true, ct)).Any(t => t.State == "failed"),
            Eventually.WaitTimeout,
            "the node refuses the network",
            Ct
        );
        (await GetAdmin(server).RunAsync(Ct, "stack", "rm", stack, "--volumes", "--yes")).ExpectSuccess();
        foreach (
            var (path, method, query, name) in from path in paths
            where path.Key.Contains('{', StringComparison.Ordinal)
            from operation in path.Value!.AsObject()
            let flags = operation
                .Value!["parameters"]
                ?.AsArray()
                .Select(p => $"{p!["name"]}")
                .Intersect(["force", "volumes"])
                ?? []
            from name in (string[])[container, foreign.Id, volume, network]
            select (
                path.Key,
                new HttpMethod(operation.Key.ToUpperInvariant()),
                string.Join('&', flags.Select(f => $"{f}=true")),
                name
            )
        )
        {
            using var request = new HttpRequestMessage(method, $"{Parameter().Replace(path, name)}?{query}")
            {
                Content = method == HttpMethod.Get ? null : new StringContent("{}", Encoding.UTF8, "application/json"),
            };
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Ct);
            Assert.True((int)response.StatusCode < 500, $"{method} {request.RequestUri}: {response.StatusCode}");
        }

        Assert.Equal(before, await foreign.ListAsync(Ct));
    }

    internal static string[] ReadUnitCapabilities() =>
        File.ReadLines(UnitFile())
            .Single(line => line.StartsWith("CapabilityBoundingSet=", StringComparison.Ordinal))
            .Split('=')[1]
            .Split(' ');

    /// <summary>Returns a command that runs its arguments with only these capabilities, and without a umask.</summary>
    /// <param name="options">More options of <c>setpriv</c>.</param>
    internal static string[] CreateWrapper(IEnumerable<string> capabilities, string options) =>
        [
            "sh",
            "-c",
            $"umask 0; exec setpriv {options} --bounding-set -all,{string.Join(',', capabilities.Select(c => $"+{c[4..].ToLowerInvariant()}"))} \"$@\"",
            "sh",
        ];

    internal static GantryCommand GetAdmin(ServerProcess server) =>
        new(server.Folder) { ["GANTRY_HOST"] = $"unix://{server.SocketPath}" };

    private static string UnitFile([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "..", "packaging", "systemd", "gantry.service");

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Parameter();
}
