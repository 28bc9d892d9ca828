using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;

namespace Gantry.ClusterTests.Backups;

/// <summary>A server is lost. A copy of its bucket in another storage, and its recovery key, are left.</summary>
[Trait(Area.Name, Area.Data)]
public sealed class BucketRecoveryTests(LocalEngine engine)
{
    private const string Compose = """
        services: {db: {image: busybox:1.36, command: sleep infinity, stop_signal: SIGKILL, volumes: [data:/d]}}
        volumes: {data: {}}
        """;

    private readonly string _shop = RandomStack.CreateName("shop");
    private readonly string _later = RandomStack.CreateName("later");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_bucket_and_the_keys_bring_back_all_stacks()
    {
        using var mirror = await S3Server.StartAsync(Ct, secret: "new-secret");
        await FillAsync(mirror);
        var place = new ServerPlace(engine.Engine, engine.Address.SocketPath)
        {
            Variables = mirror.Variables,
            Arguments = ["--restore", "s3://backups", "--recovery-key-file", mirror.GetFile("recovery.key")],
        };

        await using var restored = await ServerProcess.StartAsync(place, Ct);
        await restored.RunScriptAsync("gantry cluster confirm-restore --force --yes; gantry backup run", Ct);

        Assert.Equal($"{_shop}\n{_later}", await ReadBackupsAsync(restored));

        // The bucket has a newer backup by now.
        await restored.TerminateAsync(Ct);
        await restored.StartAgainAsync(Ct);
        Assert.Contains("Ignoring --restore", restored.Log, StringComparison.Ordinal);
    }

    private Task<string> ReadBackupsAsync(ServerProcess server) =>
        server.RunScriptAsync($"gantry backup cat {_shop} order; gantry backup cat {_later} order", Ct);

    private async Task FillAsync(S3Server mirror)
    {
        using var s3 = await S3Server.StartAsync(Ct);
        await using var server = await ServerProcess.StartAsync(engine, Ct);
        await File.WriteAllTextAsync(Path.Combine(server.Folder, "compose.yaml"), Compose, Ct);
        await server.RunScriptAsync(
            $$"""
            export {{string.Join(' ', s3.Variables.Select(variable => $"{variable.Key}={variable.Value}"))}}
            gantry backup configure --s3 s3://backups/gantry --schedule off
            add() { gantry deploy $1; gantry exec $1_db sh -c "echo $1 > /d/order"; gantry backup run $1_db; }
            add {{_shop}}
            gantry backup run
            add {{_later}}
            gantry backup key > {{mirror.GetFile("recovery.key")}}
            cp -r {{s3.GetFile("gantry")}} {{mirror.GetFile("moved")}}
            """,
            Ct
        );
    }
}
