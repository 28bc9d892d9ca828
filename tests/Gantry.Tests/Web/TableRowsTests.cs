using Gantry.Web.Parts;

namespace Gantry.Tests.Web;

/// <summary>The rows of the web UI's tables.</summary>
public sealed class TableRowsTests
{
    private const int Items = 2_500;
    private const int Rounds = 60;

    private readonly TableRows<Item> _rows = new(i => i.Id, i => i.State);

    [Fact]
    public void A_long_list_that_changes_is_always_shown_as_if_it_were_sorted_anew()
    {
        var random = new Random(1);
        List<Item> items = [.. Enumerable.Range(0, Items).Select(id => new Item(id, "new"))];
        var byState = new TableSortOrder<Item>(i => i.State, IsDescending: true);
        for (var round = 0; round < Rounds; round++)
        {
            items.RemoveAt(random.Next(items.Count));
            items.Add(new Item(Items + round, "new"));
            for (var i = 0; i < 10; i++)
            {
                var changed = random.Next(items.Count);
                items[changed] = items[changed] with { State = $"{(char)('a' + random.Next(5))}" };
            }

            var order = round % 20 < 10 ? null : byState;
            Assert.Equal(
                order is null ? items.OrderBy(i => i.Id) : items.OrderByDescending(i => i.State, StringComparer.Ordinal).ThenBy(i => i.Id),
                Arrange(items, order, "").Select(r => r.Item));
            Assert.Equal(items.Count(i => i.State == "a"), Arrange(items, order, "A").Count);
        }
    }

    [Fact]
    public void An_item_that_changes_keeps_its_row()
    {
        var row = Assert.Single(Arrange([new Item(1, "starting")], null, ""));

        Assert.Same(row, Assert.Single(Arrange([new Item(1, "running")], null, "run")));
        Assert.Equal("running", row.Item.State);
    }

    [Fact]
    public void Thousands_of_rows_are_sorted_in_several_calls()
    {
        List<Item> items = [.. Enumerable.Range(0, Items).Select(id => new Item(id, "new"))];
        var looked = 0;

        Assert.Null(_rows.Arrange(items, new TableSortOrder<Item>(_ => ++looked, IsDescending: true), ""));
        Assert.InRange(looked, 1, Items / 2);
    }

    private List<TableRow<Item>> Arrange(List<Item> items, TableSortOrder<Item>? order, string query) =>
        Enumerable.Range(0, 10).Select(_ => _rows.Arrange(items, order, query)).First(rows => rows is not null)!;

    private sealed record Item(int Id, string State);
}
