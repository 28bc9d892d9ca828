using System.CommandLine;
using System.Globalization;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster;

/// <summary><c>gantry ca …</c></summary>
internal static class CaCommands
{
    public static Command Create(SharedArguments parts) =>
        new Command("ca", "Manage the cluster's certificate authority (CA)").With(CreateInspect(parts), CreateRotate(parts));

    private static Command CreateInspect(SharedArguments parts) =>
        new Command("inspect", "Show the CA and, during a rotation, the nodes that still use the old CA").With(parts.Common.Output, parts.Common.Format)
            .WithAction(parts, async (session, ct) =>
            {
                var form = session.GetDocumentFormat();
                var ca = await session.Api.GetAsync(ApiPathBuilder.Build("ca"), ApiJsonContext.Default.CaItem, ct);
                session.PrintDocument(form, ca, ca.Fingerprint, static () => ApiJsonContext.Default.CaItem, c => Print(session, c));
                return ExitCode.Ok;
            });

    private static Command CreateRotate(SharedArguments parts)
    {
        var finish = new Option<bool>("--finish") { Description = "Finish the current rotation even if some nodes still use the old CA; those nodes must join again with a new token" };
        var timeout = new TimeoutOption("The rotation", minutes: 5);
        return new Command("rotate", "Replace the CA with a new one, and wait until all nodes use it. If a rotation is already in progress, only wait until it is finished. Containers keep running")
            .With(finish, timeout.Option, parts.Common.Detach, parts.Common.DryRun)
            .WithAction(parts, async (session, ct) =>
            {
                var limit = timeout.GetTimeout(session);
                var request = new CaRotateRequest(session.Get(finish));
                var ca = await session.Api.CallAsync(
                    ApiRequest.Post(session.BuildChangePath("ca", "rotate"), request, ApiJsonContext.Default.CaRotateRequest), ApiJsonContext.Default.CaItem, ct);
                if (session.IsDryRun)
                    session.Printer.WriteLine(request.Finish ? $"Would finish the CA rotation without {FormatPendingNodes(ca)}." : $"Would rotate CA {ca.Fingerprint}; nodes to update: {FormatPendingNodes(ca)}.");
                else if (session.Get(session.Common.Detach))
                    session.Printer.WriteLine("CA rotation started. Check its progress with 'gantry ca inspect', or wait for it with 'gantry ca rotate'.");
                else
                    return await WaitAsync(session, ca, limit, ct);
                return ExitCode.Ok;
            });
    }

    private static async Task<int> WaitAsync(CommandContext session, CaItem begun, TimeSpan? limit, CancellationToken ct)
    {
        using var deadline = limit is { } most ? new CancellationTokenSource(most, session.Time) : new CancellationTokenSource();
        using var both = CancellationTokenSource.CreateLinkedTokenSource(ct, deadline.Token);
        var follower = new CaRotationMonitor(session, begun);
        try
        {
            var ca = await follower.RunAsync(both.Token);
            session.Printer.WriteLine($"CA rotated: {ca.Fingerprint}");
            return ExitCode.Ok;
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            session.Printer.WriteNote("The CA rotation continues in the background. Wait for it with: gantry ca rotate");
            return ExitCode.Interrupted;
        }
        catch (OperationCanceledException)
        {
            throw new CliException(
                ExitCode.TimedOut,
                $"Timed out after {AgeFormatter.FormatShort(limit ?? TimeSpan.Zero)}: some nodes still use the old CA. The rotation continues in the background.",
                "To keep waiting, run gantry ca rotate. To finish without these nodes, run gantry ca rotate --finish.")
            {
                Details = [.. follower.Missing.Select(n => $"{n.Name}: {FormatState(n)}")],
            };
        }
    }

    private static void Print(CommandContext session, CaItem ca)
    {
        session.Printer.WriteLine($"ca {ca.Fingerprint}");
        session.Printer.WriteLine(string.Create(CultureInfo.InvariantCulture, $"valid until {ca.ValidUntil.UtcDateTime:u}"));
        if (ca.Rotation is not { } rotation)
            return;
        session.Printer.WriteLine($"replaces {rotation.Before}, started by {rotation.Actor} {AgeFormatter.FormatAgo(session.Time.GetUtcNow(), rotation.BeganAt)}");
        session.Printer.WriteLine(CaRotationMonitor.FormatProgress(rotation));
        if (rotation.Missing.Count == 0)
            return;
        session.Printer.WriteLine();
        var table = new TextTable(["NOT UPDATED", "STATE"]);
        foreach (var node in rotation.Missing)
            table.Add([node.Name, FormatState(node)]);
        foreach (var line in table.FormatLines())
            session.Printer.WriteLine(line);
    }

    private static string FormatState(CaRotationPendingNode node) => node.State.ToString().ToLowerInvariant();

    private static string FormatPendingNodes(CaItem ca) => ca.Rotation?.Missing is { Count: > 0 } missing ? string.Join(", ", missing.Select(n => n.Name)) : "no node";
}
