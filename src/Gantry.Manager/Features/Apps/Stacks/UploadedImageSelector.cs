using Gantry.Manager.BlobStorage;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Decides whether a service runs an image that a client uploaded, in this deploy or an earlier one. Pure.</summary>
internal static class UploadedImageSelector
{
    /// <summary>Prefers an image that the client sends now to the one that the service already has.</summary>
    /// <param name="previousSpec">The deployed spec, if it has the same image name.</param>
    /// <returns>The ID of the image, or null if the service runs no uploaded image.</returns>
    public static string? Select(
        Snapshot state,
        Service? service,
        ServiceSpec? previousSpec,
        ServiceSpec spec,
        PreparedStackDeployment request
    )
    {
        var running = service is null || previousSpec is null ? null : state.FindRevision(service.Id, service.Revision);
        var previous = previousSpec?.Container.BuiltImage;
        if (request.BuiltImages.GetValueOrDefault(spec.Name) is { } built)
            return SelectBuilt(running, previous, built);
        if (request.LocalImages.GetValueOrDefault(spec.Name) is { } local && !IsInRegistry(spec, request))
            return Runs(running, local) ? previous : PinUnlessPulled(state, spec.Container.Image, local);
        return CanKeepBuiltImage(previousSpec, spec, request) ? previous : null;
    }

    /// <summary>
    /// For a deploy that reuses stored files, keeps their uploaded image only if the service's image name is unchanged, has not
    /// been resolved in a registry, and that upload has not failed.
    /// </summary>
    public static DeployRequest WithoutOutdatedImages(
        Snapshot state,
        StackSpec stack,
        DeployRequest request,
        StackRevision files
    )
    {
        var deployed = files.Services.ToDictionary(spec => spec.Name);
        var same = stack.Services.Where(IsCurrent).Select(spec => spec.Name).ToHashSet();
        return request with
        {
            Bundle = request.Bundle with
            {
                BuiltImages = FilterUnchanged(request.Bundle.BuiltImages),
                LocalImages = FilterUnchanged(request.Bundle.LocalImages),
            },
        };

        bool IsCurrent(ServiceSpec spec) =>
            deployed.GetValueOrDefault(spec.Name)?.Container is { ImageDigest: null } last
            && last.Image == spec.Container.Image
            && InheritedImageFinder.FindOwnSpec(state, stack.Name, spec.Name, request.Origin)?.Container.BuiltImage
                == last.BuiltImage;

        Dictionary<string, string> FilterUnchanged(IReadOnlyDictionary<string, string> images) =>
            images.Where(i => same.Contains(i.Key)).ToDictionary();
    }

    // An uploaded image is dropped when `build` is removed from the service, or when the deploy had to look for
    // the name in a registry, and has found it.
    private static bool CanKeepBuiltImage(
        ServiceSpec? previousSpec,
        ServiceSpec spec,
        PreparedStackDeployment request
    ) =>
        (spec.Build is not null || previousSpec?.Build is null)
        && (
            request.BuildInputs.ContainsKey(spec.Name)
            || spec.Build is { IsOnlySource: true }
            || !IsInRegistry(spec, request)
        );

    private static bool IsInRegistry(ServiceSpec spec, PreparedStackDeployment request) =>
        request.Images.Digests.ContainsKey(spec.Container.Image);

    private static string SelectBuilt(ServiceRevision? running, string? previous, string built) =>
        previous is not null && running?.Container.BuiltImage == previous && Runs(running, built) ? previous : built;

    // An import names the images of its containers. One that the nodes have pulled under its name is pinned by its digest.
    private static string? PinUnlessPulled(Snapshot state, string name, string id) =>
        state.ListCopies(name) is [_, ..] copies && copies.TrueForAll(copy => copy.Id == id && copy.Digests.Count > 0)
            ? null
            : id;

    // The revision may know the image by the ID of an engine. Another ID for the same content must replace no container.
    public static bool Runs(ServiceRevision? revision, string id) =>
        revision is not null && (revision.ImageIdentity == id || revision.ImageContent == id);
}
