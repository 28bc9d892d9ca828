using Gantry.Model.Registries;
using Gantry.Store;
using Gantry.Store.Sqlite;
using Gantry.Testing;
using Gantry.Testing.Docker;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.EngineTests.State;

/// <summary>Tests a full disk on a small tmpfs. It is in this tier because mounting requires root.</summary>
[Trait(Tier.Name, Tier.System)]
public sealed class FullDiskTests : IAsyncLifetime
{
    private readonly string _mount = Directory.CreateTempSubdirectory("gantry-full-disk-").FullName;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() =>
        await HostTool.RunAsync(Ct, "mount", "-t", "tmpfs", "-o", "size=4m", "gantry-test", _mount);

    public async ValueTask DisposeAsync()
    {
        await HostTool.RunAsync(CancellationToken.None, "umount", _mount);
        Directory.Delete(_mount);
    }

    [Fact]
    public async Task A_full_disk_refuses_the_change_and_the_next_one_works_when_there_is_space_again()
    {
        var ballast = Path.Combine(_mount, "ballast");
        var path = Path.Combine(_mount, "gantry.db");
        await using (var store = await OpenAsync(path))
        {
            await WriteAsync(store, "before");
            Fill(ballast);
            var before = store.Current;

            // Small writes may fit into pages already allocated to the log, but a megabyte does not.
            var rejected = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
                WriteAsync(store, "large", new string('x', 1 << 20))
            );

            Assert.Equal(StoreFailureReason.Full, rejected.Reason);
            Assert.Contains("full", rejected.Message);
            Assert.Same(before, store.Current);

            File.Delete(ballast);
            await WriteAsync(store, "after");
            Assert.NotNull(store.Current.FindByName<StoredRegistryLogin>("after"));
        }

        await using var again = await OpenAsync(path);
        Assert.Null(again.Current.FindByName<StoredRegistryLogin>("large"));
        Assert.NotNull(again.Current.FindByName<StoredRegistryLogin>("before"));
        Assert.NotNull(again.Current.FindByName<StoredRegistryLogin>("after"));
    }

    private static Task<StateStore> OpenAsync(string path) =>
        StateStore.OpenAsync(new SqliteBackend(path), TimeProvider.System, NullLogger<StateStore>.Instance, Ct);

    private static async Task WriteAsync(StateStore store, string host, string username = "ada")
    {
        var tx = store.Begin();
        tx.Put(new StoredRegistryLogin(host, username, [], new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero)));
        await store.CommitAsync(tx, Ct);
    }

    private static void Fill(string ballast)
    {
        using var file = File.Create(ballast);
        try
        {
            while (true)
            {
                file.Write(new byte[4_096]);
                file.Flush();
            }
        }
        catch (IOException)
        {
            // The disk is full, as intended.
        }
    }
}
