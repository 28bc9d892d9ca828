using Gantry.Worker.Docker;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Reads the last lines that a failed container wrote, so that its deployment can show the cause after the container is
/// gone.
/// </summary>
internal static class ContainerOutputTailReader
{
    private const int TailLines = 20;
    private const int MaxOutputLength = 4096;

    /// <summary>The engine answers at once; a log driver that cannot be read must not delay the report.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    /// <returns>Null if the container wrote nothing, or its output cannot be read.</returns>
    public static async Task<string?> ReadAsync(
        IEngine engine,
        string container,
        bool tty,
        TimeProvider time,
        CancellationToken ct
    )
    {
        using var timeoutCts = new CancellationTokenSource(RequestTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        var lines = new List<OutputLine>();
        try
        {
            var frames = engine.Containers.ReadLogsAsync(
                container,
                new ContainerLogQuery(Tail: TailLines, Timestamps: true),
                linkedCts.Token
            );
            await foreach (var next in LogLineAssembler.ReadAsync(frames, tty, linkedCts.Token))
                lines.AddRange(next);
        }
        catch (Exception ex)
            when (ex is EngineException || (ex is OperationCanceledException && !ct.IsCancellationRequested))
        {
            return null;
        }

        var text = string.Join('\n', lines.OrderBy(l => l.At).TakeLast(TailLines).Select(l => l.Text));

        // The manager could not recognize a secret that is cut in the middle.
        return text.Length == 0 ? null
            : text.Length > MaxOutputLength
                ? string.Concat(text[^MaxOutputLength..].SkipWhile(c => !char.IsWhiteSpace(c))).TrimStart()
            : text;
    }
}
