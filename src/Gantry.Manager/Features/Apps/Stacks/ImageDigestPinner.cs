using Gantry.Manager.BlobStorage;
using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Apps.Stacks;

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

    /// <returns>The stack with the images that its services will run.</returns>
    public static StackSpec Pin(Snapshot state, PreparedStackDeployment request) =>
        request.Stack with
        {
            Services =
            [
                .. request.Stack.Services.Select(spec => IsPromoted(spec, request) ? spec : Pin(state, spec, request)),
            ],
        };

    private static bool IsPromoted(ServiceSpec spec, PreparedStackDeployment request) =>
        request.Promotion?.Images.ContainsKey(spec.Name) is true;

    private static ServiceSpec Pin(Snapshot state, ServiceSpec spec, PreparedStackDeployment request)
    {
        var name = spec.Container.Image;
        var service = state.FindService(request.Stack.Name, spec.Name);
        var previous = InheritedImageFinder.Find(state, request.Stack.Name, spec.Name, name, request.Origin);
        if (UploadedImageSelector.Select(state, service, previous, spec, request) is { } upload)
        {
            var built = WithPlatform(state, WithInputHash(spec, previous, upload, request), previous, upload);
            return WithImage(built, new ResolvedImage(name, UploadId: upload));
        }

        // A digest is kept until the name changes, so deploying the same file again changes nothing.
        var kept = new ResolvedImage(name, previous?.Container.ImageDigest);
        if (request.ResolveImage == ImageTagResolutionMode.Never)
            return WithImage(spec, kept) with { ImageByName = true };

        // The first node cannot pin such an image as it does others, because its engine does not learn the digest.
        if (kept.Digest is null && ClusterRegistry.Contains(name))
            kept = kept with { Digest = state.FindRegistryImage(name)?.Descriptor.Digest };

        var unchanged = WithImage(spec, kept);
        if (
            !NeedsLookup(spec, request.ResolveImage, request.BuiltImages)
            || !request.Images.Digests.TryGetValue(name, out var newest)
        )
            return unchanged;

        // Keep the spec if the service already runs this digest, so that its tasks are not replaced. If the previous
        // deploy did not pin the image, each node may run a different one, so the digest is always set.
        var isAlreadyRunning =
            previous is { ImageByName: false } && FindRunningDigest(state, service, unchanged) == newest;
        return isAlreadyRunning ? unchanged : WithImage(spec, new ResolvedImage(name, newest));
    }

    // An image of unknown sources is taken to be of those that the client has now.
    private static ServiceSpec WithInputHash(
        ServiceSpec spec,
        ServiceSpec? previous,
        string upload,
        PreparedStackDeployment request
    )
    {
        if (spec.Build is null)
            return spec;
        var sent = request.BuildInputs.GetValueOrDefault(spec.Name);
        var recorded = previous?.Container.BuiltImage == upload ? previous.Build?.InputHash : null;
        var hash = request.BuiltImages.ContainsKey(spec.Name) ? sent ?? recorded : recorded ?? sent;
        return spec with { Build = spec.Build with { InputHash = hash } };
    }

    // The cluster builds an image for one architecture. Its tag names that, until a later commit is built.
    private static ServiceSpec WithPlatform(Snapshot state, ServiceSpec spec, ServiceSpec? previous, string upload)
    {
        if (
            spec.Placement.Platform is not null
            || state.FindRegistryImage(upload) is not { } manifest
            || !ClusterBuild.IsBuilt(manifest)
        )
            return spec;

        var platform = ClusterBuild.FindPlatform(manifest) ?? previous?.Placement.Platform;
        return spec with { Placement = spec.Placement with { Platform = platform } };
    }

    private static ServiceSpec WithImage(ServiceSpec spec, ResolvedImage image) =>
        spec with
        {
            ImageByName = false,
            Container = spec.Container.WithImage(image),
        };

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
