using System.Net.WebSockets;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Host.Files;
using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Model.NodeOperations;
using Gantry.Wire;
using Gantry.Wire.Images;

namespace Gantry.Cli.Client;

/// <summary>Sends images to a node or to the cluster's registry, without what the receiver has, and shows the progress.</summary>
internal sealed class ImagePusher(ApiClient api, Printer printer, bool isQuiet)
{
    private static readonly TimeSpan BarInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LineInterval = TimeSpan.FromSeconds(5);

    private TimeProvider Time => printer.Environment.Time;

    /// <summary>Sends an image of the local Docker Engine.</summary>
    /// <exception cref="CliException">The cluster does not accept the image, or docker cannot read it.</exception>
    public Task<ImageTransferResult> PushAsync(LocalImageDetails image, ImagePushTarget target, CancellationToken ct) =>
        PushAsync(
            new ImageOffer(image.ComputeContentId(), image.Size, image.RootFS?.Layers ?? []),
            target,
            spool => new LocalDocker(printer.Environment).SaveAsync(image, spool, ct),
            ct
        );

    /// <summary>Sends the image in an archive of <c>docker save</c>.</summary>
    /// <exception cref="CliException">The cluster does not accept the image.</exception>
    public async Task<ImageTransferResult> PushAsync(Stream archive, ImagePushTarget target, CancellationToken ct)
    {
        using var spool = CreateSpool();
        var image = await ReadAsync(() => ImageArchive.ReadAsync(archive, spool, ct), target.Name);
        return await PushAsync(image.ToOffer(), target, _ => Task.FromResult(image), ct);
    }

    /// <param name="open">Called only if something must be sent.</param>
    private async Task<ImageTransferResult> PushAsync(
        ImageOffer offer,
        ImagePushTarget target,
        Func<SpoolFile, Task<ImageParts>> open,
        CancellationToken ct
    )
    {
        var name = target.Name ?? offer.Id;
        var request = ImageApi
            .Upload.WithQuery("id", offer.Id)
            .WithQuery("name", target.Name)
            .WithQuery("node", target.Node)
            .WithQuery("stack", target.Owner?.Stack)
            .WithQuery("service", target.Owner?.Service);
        using var socket = await api.ConnectWebSocketAsync(request, ImageOffer.Protocol, ct);
        await using var stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        var bar = new TransferBar(printer);
        var sender = new ImageSender(stream, isQuiet ? null : CreateReporter(name, bar));
        SpoolFile? spool = null;
        try
        {
            var wasSent = await sender.SendAsync(
                offer with
                {
                    Tags = target.MovesTag ? [name] : [],
                },
                _ => ReadAsync(() => open(spool = CreateSpool()), name),
                ct
            );
            bar.Show(null);
            var result = await stream.ReadMessageAsync<ImageTransferResult>(ct);
            var receiver = result.Node is null ? "the cluster's registry" : $"node {result.Node}";
            if (result.Problem is not null)
                throw new CliException(ExitCode.Error, $"Cannot send image {name} to {receiver}: {result.Problem}");
            if (wasSent && !isQuiet)
                printer.WriteNote($"Sent image {name} to {receiver}: {ByteSizeFormatter.Format(sender.SentBytes)}.");
            return result;
        }
        catch (Exception ex) when (ex is WorkerConnectionException or IOException or WebSocketException)
        {
            throw new CliException(
                ExitCode.Unreachable,
                $"Sending image {name} failed: {ex.Message}",
                "Check the nodes with 'gantry node ls', then retry.",
                ex
            );
        }
        finally
        {
            bar.Show(null);
            spool?.Dispose();
        }
    }

    private static async Task<ImageParts> ReadAsync(Func<Task<ImageParts>> read, string? name)
    {
        try
        {
            return await read();
        }
        catch (Exception ex) when (ex is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw LocalDocker.CreateExportError(name, ex);
        }
    }

    private SpoolFile CreateSpool() => new(new LocalDocker(printer.Environment).ExportFolder);

    private Action<ImageSendProgress> CreateReporter(string name, TransferBar bar)
    {
        var reportedAt = Time.GetTimestamp();
        return progress =>
        {
            if (Time.GetElapsedTime(reportedAt) < (printer.IsTerminal ? BarInterval : LineInterval))
                return;
            reportedAt = Time.GetTimestamp();
            var total = Math.Max(progress.TotalBytes, 1);
            if (printer.IsTerminal)
                bar.Show(new TransferProgress(progress.DoneBytes, total));
            else
                printer.WriteNote(
                    $"Sending image {name}: {100 * progress.DoneBytes / total} %, {ByteSizeFormatter.Format(progress.SentBytes)} sent."
                );
        };
    }
}

/// <summary>Where an image is sent.</summary>
/// <param name="Name">The name to give the image, or null for no name. One of the cluster's registry sends it there.</param>
internal sealed record ImagePushTarget(string? Name)
{
    /// <summary>Null lets the server choose.</summary>
    public string? Node { get; init; }

    /// <summary>Whether an image for the cluster's registry gets the tag of its name there.</summary>
    public bool MovesTag { get; init; }

    public ImageOwner? Owner { get; init; }
}
