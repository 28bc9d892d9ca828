using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Data;

/// <summary>A server is lost. A copy of its bucket in another storage, and its recovery key, are left.</summary>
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
    public async Task The_bucket_and_the_keys_bring_back_all_stacks_and_a_rehearsal_changes_no_object()
    {
        using var mirror = await S3Server.StartAsync(Ct, secret: "new-secret");
        await FillAsync(mirror);
        var place = new ServerPlace(engine.Engine, engine.Address.SocketPath)
        {
            Variables = mirror.Variables,
            Arguments = ["--restore", "s3://backups", "--recovery-key-file", mirror.GetFile("recovery.key")],
        };
        await RehearseAsync(place, mirror);

        await using var restored = await ServerProcess.StartAsync(place, Ct);
        await restored.RunScriptAsync("gantry cluster confirm-restore --force --yes; gantry backup run", Ct);

        Assert.Equal($"{_shop}\n{_later}", await ReadBackupsAsync(restored));

        // The bucket has a newer backup by now.
        await restored.TerminateAsync(Ct);
        await restored.StartAgainAsync(Ct);
        Assert.Contains("Ignoring --restore", restored.Log, StringComparison.Ordinal);
    }

    private static string FormatExport(S3Server s3) =>
        $"export {string.Join(' ', s3.Variables.Select(variable => $"{variable.Key}={variable.Value}"))}";

    private async Task RehearseAsync(ServerPlace place, S3Server mirror)
    {
        var original = Path.GetFileName(Directory.GetDirectories(mirror.GetFile("moved/restic")).Single());
        var before = ListObjects();
        await using var copy = await ServerProcess.StartAsync(
            place with
            {
                Arguments = [.. place.Arguments, "--as-copy"],
            },
            Ct
        );
        await copy.WaitForStatusAsync(status => status.Restore is null, Ct);

        Assert.Equal($"{_shop}\n{_later}", await ReadBackupsAsync(copy));
        await copy.RunScriptAsync(
            $"""
            gantry backup restore {_shop} --yes
            gantry stack start {_shop}
            gantry exec {_shop}_db sh -c 'grep {_shop} /d/order && echo rehearsal > /d/order'
            if gantry backup rm --yes $(gantry backup ls -q --filter name={_shop}_db); then exit 1; fi
            {FormatExport(mirror)}
            gantry backup configure --s3 s3://backups/moved
            gantry backup run {_shop}_db
            gantry backup key --rotate
            """,
            Ct
        );
        await copy.WaitForStatusAsync(status => status.BackupsWithOldKey is [], Ct);

        Assert.Equal(before, ListObjects());

        List<string> ListObjects() =>
            [
                .. from file in Directory.GetFiles(mirror.GetFile("moved"), "*", SearchOption.AllDirectories)
                where file.Contains(original, StringComparison.Ordinal)
                orderby file
                select $"{file} {File.GetLastWriteTimeUtc(file):O}",
            ];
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
            {{FormatExport(s3)}}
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
