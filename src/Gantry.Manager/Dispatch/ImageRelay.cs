using Gantry.Host.Streams;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Ids;
using Gantry.Model.Images;
using Gantry.Model.NodeOperations;
using Gantry.Store;
using Gantry.Wire;
using Gantry.Wire.Images;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// Gives nodes the images that they need, from other nodes or from the cluster's registry.
/// </summary>
internal sealed partial class ImageRelay(StateStore store, BlobStore blobs, TimeProvider time, ILogger<ImageRelay> log)
{
    /// <summary>
    /// Transfers from one node at a time, so that its containers keep some of its network. Further nodes wait; they are
    /// served sooner as each node that has received the image can send it too.
    /// </summary>
    private const int MaxPerSource = 3;

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, int> _sending = [];
    private readonly BandwidthLimiter _bandwidth = new(() => store.Current.Settings.ImageRateMbits, time);
    private TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Answers the <see cref="ImageTransferRequest"/> of a node, and returns when the transfer has ended.
    /// </summary>
    /// <param name="receiver">The stream to the node; it is closed.</param>
    public async Task ServeAsync(NodeId node, Stream receiver, NodeClient nodeClient)
    {
        await using var closing = receiver;
        try
        {
            var request = await receiver.ReadMessageAsync<ImageTransferRequest>(CancellationToken.None);
            if (request.FilesOfStack is { } stack)
            {
                await new ProjectTreeSender(store.Current, blobs, receiver).SendAsync(
                    node,
                    stack,
                    request.Image,
                    CancellationToken.None
                );
                return;
            }

            if (!NodeNeeds.NeedsImage(store.Current, node, request.Image))
            {
                // A compromised node must not get the images of all others.
                await receiver.WriteMessageAsync(
                    ImageOffer.FromProblem($"no task of this node uses {request.Image}"),
                    CancellationToken.None
                );
                return;
            }

            // A node may have anything under a name of the registry. For an ID, it checks what it receives.
            if (ClusterRegistry.Contains(request.Image) || !await TryRelayAsync(node, request, receiver, nodeClient))
                await SendFromRegistryAsync(node, request, receiver);
        }
        catch (Exception ex)
        {
            // Boundary: the receiver sees that the stream ended early, and asks again.
            LogBroken(node, ex.Message);
        }
    }

    /// <returns>False if no other node can send the image.</returns>
    private async Task<bool> TryRelayAsync(
        NodeId node,
        ImageTransferRequest request,
        Stream receiver,
        NodeClient nodeClient
    )
    {
        var failed = request.Failed.Append(node).ToHashSet();
        while (await AcquireSourceAsync(request, failed) is { } source)
        {
            try
            {
                await using var sender = await nodeClient.OpenAsync(
                    source,
                    new NodeCommand.SendImage(request.Image),
                    CancellationToken.None
                );
                var offer = await sender.ReadMessageAsync<ImageOffer>(CancellationToken.None);
                if (offer.Problem is null)
                {
                    LogSending(request.Image, source, node);
                    await receiver.WriteMessageAsync(
                        offer with
                        {
                            From = source,
                            IsFromRegistry = false,
                        },
                        CancellationToken.None
                    );
                    await DuplexStream.JoinAsync(
                        new DuplexStream(_bandwidth.Throttle(sender), sender),
                        receiver,
                        CancellationToken.None
                    );
                    return true;
                }
            }
            catch (Exception ex) when (ex is NodeOperationException or WorkerConnectionException)
            {
                LogBroken(source, ex.Message);
            }
            finally
            {
                Release(source);
            }

            failed.Add(source);
        }

        return false;
    }

    private static ImageOffer DescribeMissing(Snapshot state, NodeId node, ImageTransferRequest request)
    {
        if (ClusterRegistry.Contains(request.Image))
            return ImageOffer.FromProblem("it is not there. Push it, or see 'gantry image ls'");
        var sources = ImageSourceNodeFinder.FindUnlessDown(state, request.Image, request.IsOnlyIfLocal);
        return sources.Where(source => source != node).Select(state.Find).FirstOrDefault() is { } owner
            ? ImageOffer.FromProblem($"node {owner.Name} has it, but cannot send it now") with
            {
                IsTemporary = true,
            }
            : ImageOffer.FromProblem("no other node has the image");
    }

    private async Task SendFromRegistryAsync(NodeId node, ImageTransferRequest request, Stream receiver)
    {
        var (state, image, ct) = (store.Current, request.Image, CancellationToken.None);
        if (state.FindRegistryImage(image) is not { } manifest || state.Find(node)?.Facts is not { } facts)
        {
            await receiver.WriteMessageAsync(DescribeMissing(state, node, request), ct);
            return;
        }

        ImageParts parts;
        try
        {
            var platform = new ImagePlatform(facts.Os, facts.Architecture);
            parts = await RegistryImageReader.OpenAsync(state, blobs, manifest, platform, time, ct);
        }
        catch (RegistryException ex)
        {
            await receiver.WriteMessageAsync(ImageOffer.FromProblem(ex.Message.TrimEnd('.')), ct);
            return;
        }

        var offer = parts.ToOffer() with { Tags = [.. manifest.GetNames()], IsFromRegistry = true };
        var sender = new ImageSender(new DuplexStream(receiver, _bandwidth.Throttle(receiver)));
        if (await sender.SendAsync(offer, _ => Task.FromResult(parts), ct))
            LogSentFromRegistry(image, node);
    }

    /// <summary>Waits until a node that has the image may send it.</summary>
    /// <returns>Null if there is no such node.</returns>
    private async Task<NodeId?> AcquireSourceAsync(ImageTransferRequest request, HashSet<NodeId> failed)
    {
        while (true)
        {
            var state = store.Current;
            Task released;
            lock (_lock)
            {
                var sources = ImageSourceNodeFinder
                    .Find(state, request.Image, request.IsOnlyIfLocal)
                    .Where(n => !failed.Contains(n))
                    .ToList();
                if (sources.Count == 0)
                    return null;
                var least = sources.MinBy(n => _sending.GetValueOrDefault(n));
                if (_sending.GetValueOrDefault(least) < MaxPerSource)
                {
                    _sending[least] = _sending.GetValueOrDefault(least) + 1;
                    return least;
                }

                released = _released.Task;
            }

            // A node that received the image meanwhile can send it as well.
            await Task.WhenAny(released, store.WaitForChangeAsync(state.Revision, CancellationToken.None));
        }
    }

    private void Release(NodeId source)
    {
        TaskCompletionSource released;
        lock (_lock)
        {
            _sending[source]--;
            (released, _released) = (
                _released,
                new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
            );
        }

        released.TrySetResult();
    }

    [LoggerMessage(LogLevel.Information, "Sending image {Image} from node {From} to node {To}")]
    private partial void LogSending(string image, NodeId from, NodeId to);

    [LoggerMessage(LogLevel.Information, "Sent image {Image} from the registry to node {To}")]
    private partial void LogSentFromRegistry(string image, NodeId to);

    [LoggerMessage(LogLevel.Warning, "An image transfer with node {Node} ended early: {Reason}")]
    private partial void LogBroken(NodeId node, string reason);
}
