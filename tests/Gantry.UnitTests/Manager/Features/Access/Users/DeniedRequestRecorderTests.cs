using System.Globalization;
using Gantry.Manager.Features.Access.Users;
using Gantry.Model.Events;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Features.Access.Users;

public sealed class DeniedRequestRecorderTests
{
    private static readonly Actor Eve = new("eve", "192.0.2.7");

    private readonly ManualTime _time = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_flood_of_denied_requests_is_aggregated_into_a_few_events()
    {
        await using var store = await StateStore.OpenAsync(
            new MemoryBackend(),
            _time,
            NullLogger<StateStore>.Instance,
            Ct
        );
        var deniedRequests = new DeniedRequestRecorder(store, _time);

        for (var hour = 0; hour < 48; hour++)
        {
            for (var attempt = 0; attempt < 100; attempt++)
                await TryAsync(deniedRequests, Eve, $"/v1/stacks/{hour}-{attempt}");
            await AdvanceAsync(TimeSpan.FromHours(1));
        }

        // Denials after the last event are counted in the next event.
        await AdvanceAsync(TimeSpan.FromDays(1));
        var events = await EventsAsync(store);
        Assert.InRange(events.Count, 2, 20);
        Assert.All(events, e =>
            Assert.Equal((EventType.RequestRefused, "eve", "192.0.2.7"), (e.Type, e.Actor, e.Address))
        );
        Assert.Contains("DELETE /v1/stacks/0-0", events[0].Message, StringComparison.Ordinal);
        Assert.Equal(
            (48 * 100) - 1,
            events
                .Skip(1)
                .Sum(e => int.Parse(e.Message.Split("refused ")[1].Split(' ')[0], CultureInfo.InvariantCulture))
        );
    }

    [Fact]
    public async Task Denials_for_other_callers_and_routes_are_recorded_immediately()
    {
        await using var store = await StateStore.OpenAsync(
            new MemoryBackend(),
            _time,
            NullLogger<StateStore>.Instance,
            Ct
        );
        var deniedRequests = new DeniedRequestRecorder(store, _time);

        await TryAsync(deniedRequests, Eve, "/v1/stacks/shop");
        await TryAsync(deniedRequests, Eve, "/v1/stacks/shop");
        await TryAsync(deniedRequests, new Actor("mallory"), "/v1/stacks/shop");
        await deniedRequests.RecordAsync(Eve, "GET /v1/users", "GET", "/v1/users");

        Assert.Equal(["eve", "mallory", "eve"], (await EventsAsync(store)).Select(e => e.Actor));
    }

    private static Task TryAsync(DeniedRequestRecorder deniedRequests, Actor actor, string path) =>
        deniedRequests.RecordAsync(actor, "DELETE /v1/stacks/{name}", "DELETE", path);

    /// <summary>Lets time pass. When a pause has ended, the next one begins after its event is written.</summary>
    private async Task AdvanceAsync(TimeSpan by)
    {
        // With Advance, a pause that begins meanwhile could end too, and then none follows.
        _time.Pause(by);
        while (_time.Waiting == 0)
        {
            Ct.ThrowIfCancellationRequested();
            await Task.Yield();
        }
    }

    private static async Task<List<ClusterEvent>> EventsAsync(StateStore store) =>
        [.. (await store.ReadEventsAsync(new EventQuery(ClusterRevision.None, int.MaxValue), Ct)).Select(e => e.Event)];
}
