using Gantry.Model.Ids;
using Gantry.Nodes;
using Gantry.Nodes.Storage;
using Gantry.Store;
using Gantry.UnitTests.Store;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Nodes;

/// <summary>The file that says which node a server's own worker is.</summary>
public sealed class LocalNodeIdResolverTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private string Path => _folder.File("node.id");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("")]
    [InlineData("\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0")]
    public void A_lost_node_id_file_is_recovered_from_the_store(string left)
    {
        File.WriteAllText(Path, left);
        var tx = SampleObjects.Draft();
        var samples = new SampleObjects();
        var (own, other) = (
            samples.Node("own") with
            {
                IsManager = true,
            },
            samples.Node("other") with
            {
                Index = 1,
                KeyHash = "ab",
            }
        );
        tx.Put(other);
        tx.Put(own);

        Assert.Equal(own.Id, LocalNodeIdResolver.Resolve(_folder.Path, tx.State, IdGenerator.CreateSecure()));
        Assert.Equal($"{own.Id}", File.ReadAllText(Path));
    }

    [Fact]
    public void A_new_data_folder_gets_a_new_stable_node_id()
    {
        var tx = SampleObjects.Draft();
        var earlier = new SampleObjects().Node("earlier") with { IsManager = true };
        tx.Put(earlier);

        var created = LocalNodeIdResolver.Resolve(_folder.Path, tx.State, IdGenerator.CreateSecure());

        Assert.NotEqual(earlier.Id, created);
        Assert.Equal(created, LocalNodeIdResolver.Resolve(_folder.Path, tx.State, IdGenerator.CreateSecure()));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path));
        Assert.Equal([Path], Directory.GetFiles(_folder.Path));
    }

    [Fact]
    public void A_damaged_node_id_file_is_reported_with_a_fix()
    {
        File.WriteAllText(Path, "nonsense");

        var rejected = Assert.Throws<NodeException>(() =>
            LocalNodeIdResolver.Resolve(_folder.Path, Snapshot.Empty, IdGenerator.CreateSecure())
        );

        Assert.Contains(Path, rejected.Message, StringComparison.Ordinal);
        Assert.NotNull(rejected.Hint);
    }
}
