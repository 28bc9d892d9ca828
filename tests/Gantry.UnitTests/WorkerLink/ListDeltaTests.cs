using Gantry.Wire;

namespace Gantry.UnitTests.WorkerLink;

public sealed class ListDeltaTests
{
    [Fact]
    public void A_delta_turns_any_list_into_any_other()
    {
        var random = new Random(1);
        for (var round = 0; round < 5_000; round++)
        {
            var before = random.GetItems([1, 2, 3, 4, 5], random.Next(8));
            var after = random.GetItems([1, 2, 3, 4, 5], random.Next(8));

            Assert.Equal(after, ListDelta.Find(before, after).ApplyTo(before));
        }
    }

    [Fact]
    public void A_delta_has_only_the_items_that_changed()
    {
        var delta = ListDelta.Find(["a", "b", "c", "d", "e"], ["a", "B", "c", "e", "f"]);

        Assert.Equal([1, 3], delta.Removed);
        Assert.Equal(["B", "f"], delta.Inserted.Select(inserted => inserted.Item));
    }
}
