using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text.Json;
using Gantry.Model.Api;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Labs;

/// <summary>A cluster, and a folder in which its administrator runs scripts on the first machine.</summary>
/// <remarks>In a script, <c>docker</c> is the engine of the first machine, and <c>docker2</c> that of the second.</remarks>
internal sealed class ProvisioningLab(LabCluster cluster) : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-admin-");

    public static string K3sStandIn => GetPath("k3s-stand-in.sh");

    public static string K3sChecksum => Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(K3sStandIn)));

    public LabCluster Cluster => cluster;

    public IReadOnlyList<LabMachine> Machines => cluster.Lab.Machines;

    public string Folder => _folder.FullName;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <summary>Every engine has busybox as <c>localhost/busybox:1</c>, a name for which Swarm does not ask Docker Hub.</summary>
    public static async Task<ProvisioningLab> StartAsync(int workers)
    {
        var lab = new ProvisioningLab(await LabCluster.StartAsync(workers, Ct));
        await Task.WhenAll(
            lab.Machines.Select(m => m.Engine.RunDockerAsync(Ct, "tag", "busybox:1.36", "localhost/busybox:1"))
        );
        return lab;
    }

    public static async Task SkipUnlessInstalledAsync(params string[] programs)
    {
        foreach (var program in programs)
            Assert.SkipUnless(
                (await HostTool.TryRunAsync(Ct, "sh", "-c", $"command -v {program}")).ExitCode == 0,
                $"{program} is missing: install micromamba, and run ./dev install test."
            );
    }

    /// <summary>Returns the path of a file in the repository, from its path relative to the caller's source file.</summary>
    public static string GetPath(string name, [CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(here, "..", name));

    public void Write(string name, string text) => File.WriteAllText(Path.Combine(Folder, name), text + "\n");

    public Task<CommandOutcome> TryRunAsync(string script) =>
        new GantryCommand(Folder)
        {
            Host = cluster.ServerMachine.Network,
            ["GANTRY_HOST"] = $"unix://{cluster.Server.SocketPath}",
            ["DOCKER_HOST"] = $"unix://{cluster.ServerMachine.Engine.SocketPath}",
        }.RunScriptAsync(
            string.Concat(
                Machines.Select(m => $"docker{m.Number}() {{ docker -H unix://{m.Engine.SocketPath} \"$@\"; }}\n")
            ) + script,
            Ct
        );

    /// <returns>The output of a script that must succeed.</returns>
    public async Task<string> RunAsync(string script) => (await TryRunAsync(script)).ExpectSuccess().Output.Trim();

    /// <returns>The errors of a script that must fail.</returns>
    public async Task<string> FailAsync(string script, int exitCode = 1) =>
        (await TryRunAsync(script)).Expect(exitCode).Errors;

    /// <summary>Repeats a script until it succeeds.</summary>
    public async Task WaitAsync(string script)
    {
        CommandOutcome? last = null;
        await Eventually.HoldsAsync(
            async _ => (last = await TryRunAsync(script)).ExitCode == 0,
            3 * Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync($"{script}\n{last}"),
            Ct
        );
    }

    /// <param name="list">The command that lists its kind.</param>
    public async Task<ResourceItem> GetResourceAsync(string list, string name) =>
        JsonSerializer
            .Deserialize(await RunAsync($"gantry {list} -o json"), ApiJsonContext.Default.ListResponseResourceItem)!
            .Items.Single(item => item.Name == name);

    public async ValueTask DisposeAsync()
    {
        await cluster.DisposeAsync();
        _folder.Delete(recursive: true);
    }
}
