using Gantry.Manager.Operations;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Wire;

namespace Gantry.Manager.Features.Stacks;

/// <summary>
/// Pins the image of each service in a deploy to a registry digest or to the ID of an uploaded image. Pure.
/// </summary>
internal static class ImageDigestPinner
{
    /// <summary>
    /// Whether the image may be looked up in a registry. False if its name contains a digest, if the client builds it,
    /// or if <c>pull_policy</c> forbids pulling.
    /// </summary>
    /// <param name="builtImages">Images that the client built for this deploy, by service.</param>
    public static bool CanQueryRegistry(ServiceSpec service, IReadOnlyDictionary<string, string> builtImages) =>
        !ImageReferenceParser.HasDigest(service.Container.Image)
        && service.Container.PullPolicy is not (PullPolicy.Never or PullPolicy.Build)
        && service.Build is not { IsOnlySource: true }
        && !builtImages.ContainsKey(service.Name);

    /// <summary>
    /// Whether the deploy must look up the current digest of the image. The mode <c>changed</c> does so only for
    /// <c>pull_policy: always</c>, because <c>docker compose up</c> pulls such images at every start.
    /// </summary>
    public static bool NeedsLookup(
        ServiceSpec service,
        ImageTagResolutionMode resolution,
        IReadOnlyDictionary<string, string> builtImages
    ) =>
        CanQueryRegistry(service, builtImages)
        && (
            resolution == ImageTagResolutionMode.Always
            || (resolution == ImageTagResolutionMode.Changed && service.Container.PullPolicy == PullPolicy.Always)
        );

    /// <returns>The stack with the digests that its services will run.</returns>
    public static StackSpec Pin(Snapshot state, PreparedStackDeployment request)
    {
        var stack = request.Stack;
        var deployed = state.FindStack(stack.Name) is { } existing
            ? state.FindStackRevision(stack.Name, existing.Revision)
            : null;
        var deployedSpecs = (deployed?.Services ?? []).ToDictionary(s => s.Name);
        return stack with { Services = [.. stack.Services.Select(PinService)] };

        ServiceSpec PinService(ServiceSpec spec)
        {
            // A service that was removed from the files but not pruned is missing from the deployed revision, so its
            // previous spec comes from the service itself.
            var service = state.FindService(stack.Name, spec.Name);
            var previousSpec = deployedSpecs.GetValueOrDefault(spec.Name) ?? service?.FileSpec;

            // If the service starts to use an image that a client uploaded for another service, reuse that upload. The
            // nodes may not have the image under its name.
            if (previousSpec?.Container.Image != spec.Container.Image)
                previousSpec = deployedSpecs.Values.FirstOrDefault(s =>
                    s.Container.Image == spec.Container.Image && s.Container.BuiltImage is not null && s.Build is null
                ) ?? previousSpec;
            return Pin(state, service, previousSpec, spec, request);
        }
    }

    private static ServiceSpec Pin(
        Snapshot state,
        Service? service,
        ServiceSpec? previousSpec,
        ServiceSpec spec,
        PreparedStackDeployment request
    )
    {
        var retained = ReuseDigest(state, service, previousSpec, spec, request);
        if (
            retained.Container.BuiltImage is not null
            || !NeedsLookup(spec, request.ResolveImage, request.BuiltImages)
            || request.Images.Digests.GetValueOrDefault(spec.Container.Image) is not { } digest
        )
            return retained;

        // Keep the spec if the service already runs this digest, so that its tasks are not replaced. If the previous
        // deploy did not pin the image, each node may run a different one, so the digest is always set.
        var isAlreadyRunning =
            previousSpec is { ImageByName: false } && FindRunningDigest(state, service, retained) == digest;
        return isAlreadyRunning
            ? retained
            : retained with
            {
                Container = retained.Container with { ImageDigest = digest },
            };
    }

    // A resolved digest is kept until the image name changes, so deploying the same file again changes nothing. An
    // uploaded image is kept until the client sends a new one or CanKeepBuiltImage returns false.
    private static ServiceSpec ReuseDigest(
        Snapshot state,
        Service? service,
        ServiceSpec? previousSpec,
        ServiceSpec spec,
        PreparedStackDeployment request
    )
    {
        var previousContainer = previousSpec?.Container.Image == spec.Container.Image ? previousSpec.Container : null;
        var builtImage = request.BuiltImages.GetValueOrDefault(spec.Name)
            ?? FindNewLocalImage(state, service, previousContainer, spec, request)
            ?? (CanKeepBuiltImage(state, previousSpec, spec, request) ? previousContainer?.BuiltImage : null);
        return spec with
        {
            ImageByName = request.ResolveImage == ImageTagResolutionMode.Never && builtImage is null,
            Container = spec.Container with
            {
                ImageDigest = builtImage is null ? previousContainer?.ImageDigest : null,
                BuiltImage = builtImage,
            },
        };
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

        // A deployer's upload is stored without its name, so it must be pinned by ID. An image that no node has yet
        // occurs only in a plan, and is not pinned.
        var idsOnNodes = state.Images.Select(i => i.Find(spec.Container.Image)?.Id).OfType<string>().ToList();
        var isNameSufficient =
            idsOnNodes.Count > 0
                ? idsOnNodes.TrueForAll(id => id == localId)
                : state.Images.All(i => i.Find(localId) is null);
        return isNameSufficient ? null : localId;
    }

    /// <returns>
    /// The digest recorded for the service's newest revision with the same container spec. Null if there is no such
    /// revision or its digest is unknown.
    /// </returns>
    private static string? FindRunningDigest(Snapshot state, Service? service, ServiceSpec spec)
    {
        if (service is null)
            return null;
        var hash = CanonicalJson.ComputeHash(spec.Container with { Generation = service.Generation });
        return state.GetRevisions(service.Id).LastOrDefault(r => r.Hash == hash)?.ImageIdentity is { } identity
            ? ImageReferenceParser.GetDigest(identity)
            : null;
    }
}
