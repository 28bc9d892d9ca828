using Gantry.Manager.BlobStorage;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Images;
using Gantry.Model.NodeOperations;
using Gantry.Model.Services;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Delivery.Images;

/// <summary>Copies images that only nodes have into the cluster's registry, where backups find them.</summary>
internal sealed class NodeImageImporter(
    StateStore store,
    NodeClient nodeClient,
    RegistryImageReceiver receiver,
    TimeProvider time
)
{
    // A node whose engine hangs must not stop the backups of the cluster.
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(20);

    /// <summary>Imports the images that services run, unless a registry has them. One call at a time.</summary>
    /// <returns>Which images could not be imported, and why; null if there are none.</returns>
    public async Task<string?> ImportAsync(CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        var (state, problems) = (store.Current, new List<string>());
        var uses =
            from service in state.Services
            where !service.IsRemoved
            let identity = state.FindRevision(service.Id, service.Revision)?.ImageIdentity
            from image in RegistryQueries.GetPinnedImages(service.Container, identity)
            where state.FindRegistryImage(image) is null
            select (Service: service, Image: image);
        foreach (var (service, image) in uses.DistinctBy(use => use.Image))
        {
            string? problem;
            try
            {
                problem = await ImportAsync(service, image, linked.Token);
            }
            catch (Exception ex) when (ex is NodeOperationException or WorkerConnectionException or IOException)
            {
                problem = ex.Message;
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
                problem = "Copying it from its node took too long.";
            }

            if (problem is not null)
                problems.Add($"An image of {service.FullName} is not in the backup. {problem}");
        }

        return problems is []
            ? null
            : $"{string.Join(' ', problems)} To include an image, run 'gantry image push' and deploy it by its name in {ClusterRegistry.Host}.";
    }

    private async Task<string?> ImportAsync(Service service, string image, CancellationToken ct)
    {
        // A task that is pinned by an ID asks no other registry, even if one has the image.
        if (!ImageReferenceParser.IsId(image) && !store.Current.IsFromNoRegistry(image))
            return null;

        // The registry serves an image by its ID or by a name of its own, not by any other name.
        if (ImageReferenceParser.GetIdOrDigest(image) is null)
            return $"Only nodes have {image}.";
        var sources = ImageSourceNodeFinder.Find(store.Current, image, isOnlyIfLocal: false);

        // Docker's containerd image store may save an image without some of its layers (moby#49473), so try each node.
        var problem = "No node that is ready has it.";
        foreach (var source in sources)
        {
            problem = await ImportFromAsync(source, service, image, ct);
            if (problem is null)
                break;
        }

        return problem;
    }

    private async Task<string?> ImportFromAsync(NodeId source, Service service, string image, CancellationToken ct)
    {
        await using var node = await nodeClient.OpenAsync(source, new NodeCommand.SendImage(image), ct);
        var offer = await node.ReadMessageAsync<ImageOffer>(ct);
        if (offer.Problem is not null)
            return offer.Problem;
        var repository = $"{service.Stack}/{service.Name}".ToLowerInvariant();
        var result = await receiver.ReceiveAsync(node, repository, tag: null, Actor.Manager, ct);
        if (result.Problem is not null || store.Current.FindRegistryImage(image) is not null)
            return result.Problem;

        // The service has the ID of one engine. The sender's word is not enough for that: nodes trust the registry.
        var revision = store.Current.FindRevision(service.Id, service.Revision);
        if (revision?.ImageIdentity != image || revision.ImageContent != result.Id)
            return $"Node {store.Current.Find(source)?.Name} has sent an image that does not match its ID.";
        await store.UpdateAsync(tx => AddEngineId(tx, result.Id, ImageReferenceParser.GetIdOrDigest(image)!), ct);
        return null;
    }

    private static void AddEngineId(Transaction tx, string contentId, string id)
    {
        if (tx.State.FindRegistryImage(contentId) is { } manifest)
            tx.Put(manifest with { ContainerdIds = [.. manifest.ContainerdIds ?? [], id] });
    }
}
