using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Stacks;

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
    ) =>
        request.BuiltImages.GetValueOrDefault(spec.Name)
        ?? FindNewLocalImage(state, service, previousSpec?.Container, spec, request)
        ?? (CanKeepBuiltImage(state, previousSpec, spec, request) ? previousSpec?.Container.BuiltImage : null);

    /// <summary>
    /// For a deploy that reuses stored files, keeps their uploaded image only if the service's image name is unchanged, has not
    /// been resolved in a registry, and that upload has not failed.
    /// </summary>
    public static DeployRequest WithoutOutdatedImages(Snapshot state, StackSpec stack, DeployRequest request)
    {
        var deployed = state.FindNewestRevision(stack.Name)!.Services.ToDictionary(spec => spec.Name);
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

    // An uploaded image is dropped when `build` is removed from the service, or when the deploy resolves all images
    // again and finds the name in a registry. For operators, an image of that name on a node counts too. It does not
    // for deployers: their uploads are stored without a name, so that image may be unrelated.
    private static bool CanKeepBuiltImage(
        Snapshot state,
        ServiceSpec? previousSpec,
        ServiceSpec spec,
        PreparedStackDeployment request
    ) =>
        (spec.Build is not null || previousSpec?.Build is null)
        && (
            request.ResolveImage != ImageTagResolutionMode.Always
            || request.BuildInputs.ContainsKey(spec.Name)
            || spec.Build is { IsOnlySource: true }
            || !(
                IsInRegistry(spec, request)
                || (
                    request.Access >= AccessLevel.Operate
                    && state.Images.Any(i => i.Find(spec.Container.Image) is not null)
                )
            )
        );

    private static bool IsInRegistry(ServiceSpec spec, PreparedStackDeployment request) =>
        request.Images.Digests.ContainsKey(spec.Container.Image);

    /// <returns>
    /// The ID of the client's local image if the service must be pinned to it. Null if the client has no such image, a
    /// registry has the name, or the name already selects that image on the nodes.
    /// </returns>
    private static string? FindNewLocalImage(
        Snapshot state,
        Service? service,
        ContainerSpec? previousContainer,
        ServiceSpec spec,
        PreparedStackDeployment request
    )
    {
        if (request.LocalImages.GetValueOrDefault(spec.Name) is not { } localId || IsInRegistry(spec, request))
            return null;
        var runningImage =
            service is null || previousContainer is null
                ? null
                : state.FindRevision(service.Id, service.Revision)?.ImageIdentity;
        if (runningImage is not null)
            return runningImage == localId ? previousContainer?.BuiltImage : localId;
        return IsNameSufficient(state, spec.Container.Image, localId) ? null : localId;
    }

    // A deployer's upload is stored without its name, and a deploy moves no tag in the cluster's registry, so both must
    // be pinned by ID. An image that no node has yet occurs only in a plan, and is not pinned.
    private static bool IsNameSufficient(Snapshot state, string name, string localId)
    {
        if (ClusterRegistry.Contains(name))
            return false;
        var idsOnNodes = state.Images.Select(i => i.Find(name)?.Id).OfType<string>().ToList();
        return idsOnNodes.Count > 0
            ? idsOnNodes.TrueForAll(id => id == localId)
            : state.Images.All(i => i.Find(localId) is null);
    }
}
