using Gantry.Manager.BlobStorage;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Wire;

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
            var previousSpec = deployedSpecs.TryGetValue(spec.Name, out var deployedSpec)
                ? FailedReleaseQueries.FindSurvivingSpec(state, state.FindStack(stack.Name)!, deployedSpec)
                : service?.FileSpec;

            // A generated file describes the service as it runs.
            if (request.Origin.IsGenerated && service is { Overrides.ImageDigest: not null } or { Rollback: not null })
                previousSpec = service.Spec;
            if (previousSpec?.Container.Image != spec.Container.Image)
                previousSpec = UploadedImageSelector.FindServiceWithUpload(deployedSpecs.Values, spec.Container.Image)
                    ?? previousSpec;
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
        var retained = PinToClusterRegistry(state, ReuseDigest(state, service, previousSpec, spec, request));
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

    // The first node cannot pin such an image as it does others, because its engine does not learn the digest.
    private static ServiceSpec PinToClusterRegistry(Snapshot state, ServiceSpec spec) =>
        spec is { ImageByName: false, Container: { BuiltImage: null, ImageDigest: null, Image: var image } }
        && ClusterRegistry.Contains(image)
        && state.FindRegistryImage(image) is { } manifest
            ? spec with
            {
                Container = spec.Container with { ImageDigest = manifest.Descriptor.Digest },
            }
            : spec;

    // A resolved digest is kept until the image name changes, so deploying the same file again changes nothing.
    private static ServiceSpec ReuseDigest(
        Snapshot state,
        Service? service,
        ServiceSpec? previousSpec,
        ServiceSpec spec,
        PreparedStackDeployment request
    )
    {
        var previousOfImage = previousSpec?.Container.Image == spec.Container.Image ? previousSpec : null;
        var builtImage = UploadedImageSelector.Select(state, service, previousOfImage, spec, request);
        return spec with
        {
            ImageByName = request.ResolveImage == ImageTagResolutionMode.Never && builtImage is null,
            Container = spec.Container with
            {
                ImageDigest = builtImage is null ? previousOfImage?.Container.ImageDigest : null,
                BuiltImage = builtImage,
            },
        };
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
