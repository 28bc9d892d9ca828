using Gantry.Manager.Orchestration.Schedule;

namespace Gantry.Tests.Manager.Orchestration.Schedule;

public sealed class TournamentTreeTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(7)]
    [InlineData(8)]
    [InlineData(100)]
    public void Results_match_a_linear_scan_of_the_ring(int count)
    {
        var random = new Random(count);
        var tree = new TournamentTree();
        tree.Reset(count);
        tree.Build();
        var keys = Enumerable.Repeat(TournamentTree.None, count).ToArray();

        for (var round = 0; round < 2_000; round++)
        {
            var position = random.Next(count);
            keys[position] = random.Next(4) == 0 ? TournamentTree.None : (ulong)random.Next(5);
            tree.Update(position, keys[position]);

            var start = random.Next(count);
            var least = keys.Min();
            Assert.Equal(least, tree.Least);
            if (least != TournamentTree.None)
                Assert.Equal(
                    Enumerable.Range(0, count).Select(i => (start + i) % count).First(i => keys[i] == least),
                    tree.FindFirstMin(start)
                );
        }
    }

    [Fact]
    public void Shrinking_the_ring_discards_old_entries()
    {
        var tree = new TournamentTree();
        tree.Reset(64);
        for (var i = 0; i < 64; i++)
            tree.SetLeaf(i, 1);
        tree.Build();

        tree.Reset(3);
        tree.SetLeaf(2, 9);
        tree.Build();

        Assert.Equal(9UL, tree.Least);
        Assert.Equal(2, tree.FindFirstMin(0));
    }
}
