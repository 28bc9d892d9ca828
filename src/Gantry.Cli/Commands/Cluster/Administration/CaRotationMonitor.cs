using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster.Administration;

/// <summary>Polls the replacement of the CA until it is complete, and prints its progress.</summary>
internal sealed class CaRotationMonitor(CommandContext context, CaItem begun)
{
    // Each node takes a second or two, and this rarely happens in the life of a cluster, so polling is good enough.
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private string? _reported;

    public IReadOnlyList<CaRotationPendingNode> Missing { get; private set; } = begun.Rotation?.Missing ?? [];

    public static string FormatProgress(CaRotationItem rotation) =>
        rotation.Missing.Count == 0
            ? $"{rotation.Following} of {rotation.Following} nodes use the new CA"
            : $"{rotation.Following} of {rotation.Following + rotation.Missing.Count} nodes use the new CA, not updated yet: {string.Join(", ", rotation.Missing.Select(n => n.Name))}";

    /// <returns>The CA after the replacement has finished.</returns>
    public async Task<CaItem> RunAsync(CancellationToken ct)
    {
        for (var ca = begun; ; ca = await context.Api.CallAsync(ClusterApi.GetCa, ct))
        {
            if (ca.Rotation is not { } rotation)
                return ca;
            Missing = rotation.Missing;
            Print(FormatProgress(rotation));
            await Task.Delay(PollInterval, context.Time, ct);
        }
    }

    private void Print(string message)
    {
        if (_reported == message)
            return;
        _reported = message;
        context.Printer.WriteLine(message);
        context.Printer.Flush();
    }
}
