using System.Text;
using Gantry.Worker.Docker;

namespace Gantry.EngineTests.Docker;

/// <summary>Reads output to its end as text.</summary>
internal static class Output
{
    public static async Task<string> ReadTextAsync(this IAsyncEnumerable<OutputFrame> frames, CancellationToken ct)
    {
        var text = new StringBuilder();
        await foreach (var frame in frames.WithCancellation(ct))
            text.Append(Encoding.UTF8.GetString(frame.Bytes.Span));
        return text.ToString();
    }

    /// <summary>Reads until the text is there, and leaves the rest alone.</summary>
    public static async Task<string> WaitUntilAsync(
        this IAsyncEnumerable<OutputFrame> frames,
        string requested,
        CancellationToken ct
    )
    {
        var text = new StringBuilder();
        await foreach (var frame in frames.WithCancellation(ct))
        {
            text.Append(Encoding.UTF8.GetString(frame.Bytes.Span));
            if (text.ToString().Contains(requested, StringComparison.Ordinal))
                return text.ToString();
        }

        throw new EndOfStreamException($"'{requested}' never came; this did: {text}");
    }
}
