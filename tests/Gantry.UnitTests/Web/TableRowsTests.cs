using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Web.Client;
using Gantry.Web.Parts;

namespace Gantry.UnitTests.Web;

/// <summary>The rows of the web UI's tables.</summary>
public sealed class TableRowsTests
{
    private const int Items = 2_500;
    private const int Rounds = 60;

    private readonly TableRows<Item> _rows = new(i => i.Id, i => i.State);
    private readonly SlowBrowserTime _time = new();

    [Fact]
    public async Task A_changing_long_list_always_matches_a_full_sort()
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
                order is null
                    ? items.OrderBy(i => i.Id)
                    : items.OrderByDescending(i => i.State, StringComparer.Ordinal).ThenBy(i => i.Id),
                (await ArrangeAsync(items, order, "")).Select(r => r.Item)
            );
            Assert.Equal(items.Count(i => i.State == "a"), (await ArrangeAsync(items, order, "A")).Count);
        }
    }

    [Fact]
    public async Task An_item_that_changes_keeps_its_row()
    {
        var row = Assert.Single(await ArrangeAsync([new Item(1, "starting")], null, ""));

        Assert.Same(row, Assert.Single(await ArrangeAsync([new Item(1, "running")], null, "run")));
        Assert.Equal("running", row.Item.State);
    }

    [Fact]
    public async Task Thousands_of_rows_are_sorted_and_filtered_with_pauses_for_the_browser()
    {
        List<Item> items = [.. Enumerable.Range(0, Items).Select(id => new Item(id, "new"))];
        List<int> pausesBefore = [];
        var rows = new TableRows<Item>(i => i.Id, i => Noted(i).State);

        await rows.ArrangeAsync(
            items,
            new TableSortOrder<Item>(i => Noted(i).Id, IsDescending: true),
            "new",
            new TimeSlicer(_time)
        );

        Assert.Equal(2 * Items, pausesBefore.Count);
        Assert.All(pausesBefore.CountBy(pauses => pauses), slice => Assert.InRange(slice.Value, 1, 200));

        Item Noted(Item item)
        {
            pausesBefore.Add(_time.Pauses);
            return item;
        }
    }

    [Fact]
    public async Task A_hidden_page_with_throttled_timers_yields_rarely()
    {
        _time.PauseLength = 1_000;

        await ArrangeAsync([.. Enumerable.Range(0, Items).Select(id => new Item(id, "new"))], null, "new");

        Assert.InRange(_time.Pauses, 1, 3);
    }

    [Fact]
    public async Task A_short_list_is_shown_immediately()
    {
        await ArrangeAsync([.. Enumerable.Range(0, 100).Select(id => new Item(id, "new"))], null, "new");

        Assert.Equal(0, _time.Pauses);
    }

    [Fact]
    public async Task Reading_a_long_list_from_the_server_yields_to_the_browser()
    {
        var list = new ListResponse<RegistryItem>(
            [
                .. Enumerable
                    .Range(0, Items)
                    .Select(i => new RegistryItem($"r{i}.example.com", "ana", DateTimeOffset.UnixEpoch)),
            ],
            "1.1"
        );
        var type = ApiJsonContext.Default.ListResponseRegistryItem;

        var read = await new TimeSlicer(_time).DeserializeAsync(
            JsonSerializer.SerializeToUtf8Bytes(list, type),
            type,
            TestContext.Current.CancellationToken
        );

        Assert.Equal(list.Items.Select(item => item.Host), read.Items.Select(item => item.Host));
        Assert.InRange(_time.Pauses, 5, Items);
    }

    private Task<List<TableRow<Item>>> ArrangeAsync(List<Item> items, TableSortOrder<Item>? order, string query) =>
        _rows.ArrangeAsync(items, order, query, new TimeSlicer(_time));

    private sealed record Item(int Id, string State);

    /// <summary>A clock that advances 20 ms on every read and completes delays immediately.</summary>
    private sealed class SlowBrowserTime : TimeProvider
    {
        private long _milliseconds;

        /// <summary>Milliseconds that the clock moves on in each pause.</summary>
        public int PauseLength { get; set; }

        public int Pauses { get; private set; }

        public override long TimestampFrequency => 1_000;

        public override long GetTimestamp() => _milliseconds += 20;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Pauses++;
            _milliseconds += PauseLength;
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
