using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Decides where a deploy looks for newer images: in registries, or on the nodes. Pure.</summary>
internal sealed class DeployImageResolver(Snapshot state, StackSpec stack, DeployRequest request)
{
    private bool ResolvesAll => request.ResolveImage == ImageTagResolutionMode.Always;

    /// <summary>A change of a variable, for example, is not about images.</summary>
    private bool LooksForNewerImages => ResolvesAll || !request.KeepsFiles;

    /// <summary>Lists the names that registries are asked for.</summary>
    public IEnumerable<string> ListLookups() =>
        ListNeedingLookup()
            .Where(spec => NeedsAnswer(spec) || ClusterRegistry.Contains(spec.Container.Image))
            .Select(spec => spec.Container.Image);

    /// <summary>Without an answer, the deploy cannot tell whether a service is up to date.</summary>
    public List<string> FindProblems(ImageLookupResults found)
    {
        var unanswered = ListNeedingLookup()
            .Where(spec => LooksForNewerImages && NeedsAnswer(spec))
            .Select(spec => spec.Container.Image)
            .Where(found.Problems.ContainsKey);
        return
        [
            .. unanswered
                .Distinct()
                .Select(image =>
                    $"Cannot look for a newer image of {image} in its registry, so nothing was changed. {found.Problems[image].TrimEnd('.')}. Try again, or deploy without 'pull_policy: always', --pull and --resolve-image."
                ),
        ];
    }

    /// <summary>Tells a user who has pushed such an image meanwhile why it is not used.</summary>
    public IEnumerable<string> ListNotes() =>
        ListNeedingLookup()
            .Select(spec => spec.Container.Image)
            .Except(ListLookups())
            .Select(image =>
                $"Image {image} was sent or built, so no registry was asked for it. To get it from a registry, deploy once with 'pull_policy: always'."
            );

    /// <summary>A client may have an image from before a colleague's deploy. It may also have reverted an edit.</summary>
    public IEnumerable<string> ListOlderImages() =>
        stack
            .Services.Where(spec =>
                !request.KeepsFiles
                && FindBuildTime(request.Bundle.LocalImages.GetValueOrDefault(spec.Name))
                    < FindBuildTime(FindRunning(spec)?.ImageIdentity)
            )
            .Select(spec =>
                $"Your image {spec.Container.Image} was built before the one that service {spec.Name} runs, and replaces it. If it is outdated, build it and deploy again."
            );

    /// <summary>Adds the images that have been built on a node, or pushed to one, since their services were deployed.</summary>
    /// <param name="access">The images of deployers have no names on the nodes, so one with that name is not theirs.</param>
    public Bundle AddImagesOfNodes(AccessLevel access)
    {
        if (access < AccessLevel.Operate)
            return request.Bundle;

        var images = new Dictionary<string, string>(request.Bundle.LocalImages);
        foreach (var (spec, named) in ListOnNodes())
            images[spec.Name] = named;
        return request.Bundle with { LocalImages = images };
    }

    /// <summary>Tells a deployer that a service which is built on a node is not up to date.</summary>
    public IEnumerable<string> ListWithheldImages(AccessLevel access) =>
        from found in access < AccessLevel.Operate ? ListOnNodes() : []
        let running = FindRunning(found.Spec)!
        where IsBuiltOnNode(running.ImageIdentity!) && !UploadedImageSelector.Runs(running, found.Image)
        select $"Image {found.Spec.Container.Image} was built again on a node, and is not deployed. That needs the role operator.";

    private IEnumerable<(ServiceSpec Spec, string Image)> ListOnNodes()
    {
        if (!LooksForNewerImages || request.ResolveImage == ImageTagResolutionMode.Never)
            yield break;
        foreach (var spec in stack.Services.Where(spec => !IsBuiltByStack(spec.Container.Image)))
        {
            var isFromClient = !request.KeepsFiles && request.Bundle.LocalImages.ContainsKey(spec.Name);
            if (!isFromClient && FindOnNodes(spec) is { } named)
                yield return (spec, named);
        }
    }

    private IEnumerable<ServiceSpec> ListNeedingLookup() =>
        stack.Services.Where(spec =>
            ImageDigestPinner.NeedsLookup(spec, request.ResolveImage, request.Bundle.BuiltImages)
        );

    // Otherwise, whoever registers the name in a public registry could replace an image that came from none.
    private bool NeedsAnswer(ServiceSpec spec)
    {
        var image = request.Bundle.LocalImages.GetValueOrDefault(spec.Name)
            ?? FindRunning(spec)?.ImageIdentity
            ?? InheritedImageFinder
                .Find(state, stack.Name, spec.Name, spec.Container.Image, request.Origin)
                ?.Container.BuiltImage;
        return spec.Container.PullPolicy == PullPolicy.Always || !state.IsFromNoRegistry(image ?? spec.Container.Image);
    }

    /// <returns>Null unless the service runs an image of the same name.</returns>
    private ServiceRevision? FindRunning(ServiceSpec spec)
    {
        var service = state.FindService(stack.Name, spec.Name);
        var revision = service is null ? null : state.FindRevision(service.Id, service.Revision);
        return revision is not null && ImageReferenceParser.AreSame(revision.Container.Image, spec.Container.Image)
            ? revision
            : null;
    }

    // Its sources decide which image that is, also for the services that only name it.
    private bool IsBuiltByStack(string image) =>
        stack.Services.Any(spec => spec.Build is not null && ImageReferenceParser.AreSame(spec.Container.Image, image));

    private string? FindOnNodes(ServiceSpec spec)
    {
        if (FindRunning(spec)?.ImageIdentity is not { } identity || !state.IsFromNoRegistry(identity))
            return null;
        var named = state.ListCopies(spec.Container.Image).Where(WasNamedByUser).MaxBy(copy => copy.CreatedAt);

        // A service that was built on a node follows the name there even to an older image, as after a reverted edit.
        return IsBuiltOnNode(identity) || named?.CreatedAt > FindBuildTime(identity) ? named?.ContentId : null;
    }

    private bool IsBuiltOnNode(string image) =>
        state.ListCopies(image).Exists(copy => copy.Origin == ImageOrigin.Built);

    // An image that was sent for a deploy or a command keeps its name on the node, also when another has replaced it.
    private static bool WasNamedByUser(NodeImage image) =>
        image.Origin == ImageOrigin.Built || (image.Origin == ImageOrigin.Sent && !image.Tags.Any(KeptImageName.Is));

    private DateTimeOffset? FindBuildTime(string? image) =>
        image is null ? null : state.ListCopies(image).Max(copy => copy.CreatedAt);
}
