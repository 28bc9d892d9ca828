using System.Text.Json;
using Gantry.Model.Api;

namespace Gantry.Worker.Session;

/// <summary>Streams the current usage of every running task, one JSON object per line, then ends.</summary>
internal sealed class TaskUsageStream(TaskUsageSampler usage, string node)
{
    private static readonly byte[] NewLine = "\n"u8.ToArray();

    public async Task RunAsync(Stream stream, CancellationToken ct)
    {
        foreach (var task in usage.Read(node))
        {
            await stream.WriteAsync(
                JsonSerializer.SerializeToUtf8Bytes(task, ApiJsonContext.Default.TaskResourceUsage),
                ct
            );
            await stream.WriteAsync(NewLine, ct);
        }

        await stream.FlushAsync(ct);
    }
}
