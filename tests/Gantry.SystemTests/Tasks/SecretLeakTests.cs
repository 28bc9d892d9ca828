using System.Text;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Tasks;

/// <summary>Tests that a secret's value appears only in the containers that use it.</summary>
[Trait(Tier.Name, Tier.Smoke)]
public sealed class SecretLeakTests(LocalEngine engine) : IDisposable
{
    private const string Canary = "c4n4ry-Xq7-vv0o-value";

    private const string Compose = """
        services:
          web:
            image: busybox:1.36
            command: sleep infinity
            stop_signal: SIGKILL
            secrets: [file, variable, hand]
            configs: [conf]
        secrets:
          file: {file: ./file}
          variable: {environment: CANARY}
          hand: {external: true, name: hand}
        configs:
          conf: {file: ./conf, template_driver: golang}
        """;

    private readonly DirectoryInfo _project = Directory.CreateTempSubdirectory("gt-canary-");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    // The secret as plain text, as Base64 (used by the API and the store) and as hex.
    private static string[] Forms =>
        [
            Canary,
            Convert.ToBase64String(Encoding.UTF8.GetBytes(Canary))[..^4],
            Convert.ToHexStringLower(Encoding.UTF8.GetBytes(Canary)),
        ];

    [Fact]
    public async Task A_secret_exists_in_plaintext_only_in_its_containers()
    {
        await using var server = await ServerProcess.StartAsync(engine, Ct);
        await server.WaitForLocalNodeAsync(Ct);
        var stack = RandomStack.CreateName("leak");
        await WriteAsync("compose.yaml", Compose);
        await WriteAsync("file", Canary);
        await WriteAsync("conf", "password = {{secret \"file\"}}");
        await WriteAsync("other", $"other {Canary}");
        await WriteAsync("earlier.yaml", "secrets: {file: {file: ./other}}");

        var reported = new StringBuilder();
        foreach (
            var args in (string[][])
                [
                    ["secret", "set", "hand", "other"],
                    ["secret", "set", "hand", "file"],
                    ["plan", stack, "-f", "compose.yaml", "-o", "json"],
                    ["deploy", stack, "-f", "compose.yaml", "-f", "earlier.yaml", "--yes", "--detach"],
                    ["deploy", stack, "-f", "compose.yaml", "--yes"],
                    ["stack", "diff", stack],
                    ["secret", "rollback", "hand"],
                    ["service", "restart", $"{stack}_web"],
                    ["secret", "rotate-key"],
                    ["plan", stack, "-f", "compose.yaml"],
                    ["secret", "ls", "-o", "json"],
                    ["secret", "inspect", "hand", $"{stack}_file", $"{stack}_variable"],
                    ["secret", "versions", "hand", "-o", "json"],
                    ["secret", "used-by", "hand", "-o", "json"],
                    ["config", "inspect", $"{stack}_conf"],
                    ["service", "inspect", $"{stack}_web"],
                    ["task", "inspect", $"{stack}_web.1"],
                    ["stack", "ls", "-o", "json"],
                    ["deployment", "ls", "-o", "json"],
                    ["events", "-o", "json"],
                ]
        )
        {
            var outcome = (await RunAsync(server, args)).ExpectSuccess();
            reported.Append(outcome.Output).Append(outcome.Errors);
        }

        var container = Assert.Single(await server.Cluster.GetRunningAsync(stack, Ct));
        Assert.Equal(
            $"{Canary} {Canary} other {Canary} password = {Canary}",
            await HostTool.RunAsync(
                Ct,
                "docker",
                "exec",
                container.Id,
                "sh",
                "-c",
                "cd /run/secrets; echo -n \"$(cat file) $(cat variable) $(cat hand) $(cat /conf)\""
            )
        );

        AssertHidden("the output of gantry", reported.ToString());
        AssertHidden("the server's log", server.Log);
        AssertHidden("docker inspect", await HostTool.RunAsync(Ct, "docker", "inspect", container.Id));
        await AssertHiddenInFilesAsync(server.DataDirectory);

        // Closing the store moves its log into the file.
        await server.TerminateAsync(Ct);
        await AssertHiddenInFilesAsync(server.DataDirectory);
    }

    public void Dispose() => _project.Delete(recursive: true);

    private static async Task AssertHiddenInFilesAsync(string folder)
    {
        // The server holds its lock file, which is empty.
        var files = Directory
            .EnumerateFiles(folder, "*", SearchOption.AllDirectories)
            .Where(f => Path.GetExtension(f) != ".lock")
            .ToList();
        Assert.Contains(files, f => Path.GetFileName(f) == "state.db");
        foreach (var file in files)
        {
            await using var open = new FileStream(
                file,
                FileMode.Open,
                FileAccess.Read,
                FileShare.ReadWrite | FileShare.Delete
            );
            using var text = new StreamReader(open, Encoding.Latin1);
            AssertHidden(file, await text.ReadToEndAsync(Ct));
        }
    }

    private static void AssertHidden(string place, string text) =>
        Assert.All(Forms, form =>
            Assert.False(
                text.Contains(form, StringComparison.OrdinalIgnoreCase),
                $"{place} contains the secret as {form}"
            )
        );

    private Task WriteAsync(string name, string text) =>
        File.WriteAllTextAsync(Path.Combine(_project.FullName, name), text, Ct);

    private Task<CommandOutcome> RunAsync(ServerProcess server, string[] args) =>
        new GantryCommand(_project.FullName) { ["CANARY"] = Canary }.RunAsync(
            Ct,
            ["--host", $"unix://{server.SocketPath}", .. args]
        );
}
