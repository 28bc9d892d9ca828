using System.CommandLine;
using System.Globalization;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster.Administration;

/// <summary><c>gantry ca …</c></summary>
internal static class CaCommands
{
    public static Command Create(SharedArguments shared) =>
        new Command("ca", "Manage the cluster's certificate authority (CA)").With(
            CreateInspect(shared),
            CreateRotate(shared)
        );

    private static Command CreateInspect(SharedArguments shared) =>
        new Command("inspect", "Show the CA and, during a rotation, the nodes that still use the old CA")
            .With(shared.Common.Output, shared.Common.Format)
            .WithAction(shared, async (context, ct) =>
            {
                var format = context.GetDocumentFormat();
                var ca = await context.Api.CallAsync(ClusterApi.GetCa, ct);
                context.PrintDocument(
                    format,
                    ca,
                    ca.Fingerprint,
                    static () => ApiJsonContext.Default.CaItem,
                    c => Print(context, c)
                );
                return ExitCode.Ok;
            });

    private static Command CreateRotate(SharedArguments shared)
    {
        var timeout = new TimeoutOption("The rotation", minutes: 5);
        var command = new Command(
            "rotate",
            "Replace the CA with a new one, and wait until all nodes use it. If a rotation is already in progress, only wait until it is finished. Containers keep running"
        );
        var finish = command.AddFlag(
            "--finish",
            "Finish the current rotation even if some nodes still use the old CA; those nodes must join again with a new token"
        );
        return command
            .With(timeout.Option, shared.Common.Detach, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var limit = timeout.GetTimeout(context);
                var request = new CaRotateRequest(context.Get(finish));
                var ca = await context.ChangeAsync(ClusterApi.RotateCa.Bind(request), ct);
                if (context.IsDryRun)
                    context.Printer.WriteLine(
                        request.Finish
                            ? $"Would finish the CA rotation without {FormatPendingNodes(ca)}."
                            : $"Would rotate CA {ca.Fingerprint}; nodes to update: {FormatPendingNodes(ca)}."
                    );
                else if (context.Get(context.Common.Detach))
                    context.Printer.WriteLine(
                        "CA rotation started. Check its progress with 'gantry ca inspect', or wait for it with 'gantry ca rotate'."
                    );
                else
                    return await WaitAsync(context, ca, limit, ct);
                return ExitCode.Ok;
            });
    }

    private static async Task<int> WaitAsync(
        CommandContext context,
        CaItem begun,
        TimeSpan? limit,
        CancellationToken ct
    )
    {
        using var timeoutCts = limit is { } max
            ? new CancellationTokenSource(max, context.Time)
            : new CancellationTokenSource();
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        var monitor = new CaRotationMonitor(context, begun);
        try
        {
            var ca = await monitor.RunAsync(linkedCts.Token);
            context.Printer.WriteLine($"CA rotated: {ca.Fingerprint}");
            return ExitCode.Ok;
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            context.Printer.WriteNote(
                "The CA rotation continues in the background. Wait for it with: gantry ca rotate"
            );
            return ExitCode.Interrupted;
        }
        catch (OperationCanceledException)
        {
            throw new CliException(
                ExitCode.TimedOut,
                $"Timed out after {AgeFormatter.FormatShort(limit ?? TimeSpan.Zero)}: some nodes still use the old CA. The rotation continues in the background.",
                "To keep waiting, run gantry ca rotate. To finish without these nodes, run gantry ca rotate --finish."
            )
            {
                Details = [.. monitor.Missing.Select(n => $"{n.Name}: {FormatState(n)}")],
            };
        }
    }

    private static void Print(CommandContext context, CaItem ca)
    {
        context.Printer.WriteLine($"ca {ca.Fingerprint}");
        context.Printer.WriteLine(
            string.Create(CultureInfo.InvariantCulture, $"valid until {ca.ValidUntil.UtcDateTime:u}")
        );
        if (ca.Rotation is not { } rotation)
            return;
        context.Printer.WriteLine(
            $"replaces {rotation.Before}, started by {rotation.Actor} {AgeFormatter.FormatAgo(context.Time.GetUtcNow(), rotation.BeganAt)}"
        );
        context.Printer.WriteLine(CaRotationMonitor.FormatProgress(rotation));
        if (rotation.Missing.Count == 0)
            return;
        context.Printer.WriteLine();
        var table = new TextTable(["NOT UPDATED", "STATE"]);
        foreach (var node in rotation.Missing)
            table.Add([node.Name, FormatState(node)]);
        context.Printer.WriteTable(table);
    }

    private static string FormatState(CaRotationPendingNode node) => node.State.ToString().ToLowerInvariant();

    private static string FormatPendingNodes(CaItem ca) =>
        ca.Rotation?.Missing is { Count: > 0 } missing ? string.Join(", ", missing.Select(n => n.Name)) : "no node";
}
