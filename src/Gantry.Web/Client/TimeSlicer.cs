using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gantry.Web.Client;

/// <summary>
/// Cuts one long piece of work into slices of 15 ms. A page has one thread: between the slices the browser draws and
/// handles input. Short work ends without a pause.
/// </summary>
public sealed class TimeSlicer(TimeProvider time)
{
    /// <summary>Reading the clock costs as much as the work for one item.</summary>
    private const int ItemsPerClockCheck = 100;

    /// <summary>The size of the serializer's read buffer, in bytes.</summary>
    private const int ShortJson = 16 << 10;

    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(15);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(1);

    /// <summary>Browsers wake a hidden page at most once a second.</summary>
    private static readonly TimeSpan HiddenPause = TimeSpan.FromMilliseconds(900);

    private long _begin = time.GetTimestamp();
    private TimeSpan _slice = Slice;

    /// <param name="items">The items, which must not change during the call.</param>
    public async Task ForEachAsync<T>(IReadOnlyList<T> items, Action<T> work)
    {
        for (var i = 0; i < items.Count; i++)
        {
            if (i > 0 && i % ItemsPerClockCheck == 0)
                await PauseIfDueAsync();
            work(items[i]);
        }
    }

    /// <exception cref="JsonException">The input is not JSON of this type.</exception>
    public async Task<T> DeserializeAsync<T>(byte[] json, JsonTypeInfo<T> type, CancellationToken ct)
    {
        if (json.Length <= ShortJson)
            return JsonSerializer.Deserialize(json, type)!;
        using var stream = new SlicedStream(json, this);
        return (await JsonSerializer.DeserializeAsync(stream, type, ct))!;
    }

    /// <summary>Ends the slice now: for work that cannot be cut, such as rendering, before or after it.</summary>
    public async Task PauseAsync()
    {
        var end = time.GetTimestamp();
        await Task.Delay(Pause, time);
        _begin = time.GetTimestamp();

        // A hidden page need not stay responsive, and in short slices its work would take minutes.
        _slice = time.GetElapsedTime(end, _begin) is var paused && paused > HiddenPause ? paused : Slice;
    }

    private Task PauseIfDueAsync() => time.GetElapsedTime(_begin) < _slice ? Task.CompletedTask : PauseAsync();

    private sealed class SlicedStream(byte[] bytes, TimeSlicer slicer) : MemoryStream(bytes, writable: false)
    {
        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            await slicer.PauseIfDueAsync();
            return await base.ReadAsync(buffer, cancellationToken);
        }
    }
}
