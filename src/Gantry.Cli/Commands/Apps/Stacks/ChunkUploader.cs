using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary>Uploads the parts of a project's files that the cluster lacks.</summary>
internal static class ChunkUploader
{
    private const int BatchBytes = 4 << 20;

    /// <param name="readChunk">Returns the content that has a digest.</param>
    public static async Task RunAsync(
        CommandContext context,
        StackChangePlan plan,
        Func<string, byte[]> readChunk,
        CancellationToken ct
    )
    {
        var missing = plan.MissingChunks ?? [];
        var (batch, bytes, sentBytes) = (new List<byte[]>(), 0L, 0L);
        foreach (var (index, digest) in missing.Index())
        {
            batch.Add(readChunk(digest));
            bytes += batch[^1].Length;
            if (bytes - sentBytes < BatchBytes && index < missing.Count - 1)
                continue;

            await context.Api.CallAsync(StackApi.UploadChunks.Bind(plan.Stack, new ChunkUploadRequest(batch)), ct);
            (batch, sentBytes) = ([], bytes);
            if (bytes >= BatchBytes && !context.IsQuiet)
                context.Printer.WriteNote(
                    $"Sending the project's files: {index + 1} of {missing.Count} parts, {ByteSizeFormatter.Format(bytes)}"
                );
        }
    }
}
