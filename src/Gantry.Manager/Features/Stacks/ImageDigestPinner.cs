using Gantry.Manager.Operations;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Wire;

namespace Gantry.Manager.Features.Stacks;

/// <summary>Decides which digests the image names in a deploy's files stand for from now on. Pure.</summary>
internal static class ImageDigestPinner
{
    /// <summary>
    /// Whether a registry may be asked for the image. False when the name already identifies a single image, no
    /// registry has it, or the file forbids it.
    /// </summary>
    /// <param name="built">Images that the client built for this deploy, by service.</param>
    public static bool CanQueryRegistry(ServiceSpec service, IReadOnlyDictionary<string, string> built) =>
        !ImageReferenceParser.HasDigest(service.Container.Image)
        && service.Container.PullPolicy is not (PullPolicy.Never or PullPolicy.Build)
        && service.Build is not { IsOnlySource: true }
        && !built.ContainsKey(service.Name);

    /// <summary>
    /// Whether a deploy must resolve the image again. As <c>docker compose up</c> pulls images with <c>pull_policy:
    /// always</c> at each start, a deploy always resolves them again.
    /// </summary>
    public static bool NeedsLookup(
        ServiceSpec service,
        ImageTagResolutionMode resolution,
        IReadOnlyDictionary<string, string> built
    ) =>
        CanQueryRegistry(service, built)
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
        var before = (deployed?.Services ?? []).ToDictionary(s => s.Name);
        return stack with { Services = [.. stack.Services.Select(PinService)] };

        ServiceSpec PinService(ServiceSpec spec)
        {
            // A service that an earlier deploy kept although its files no longer name it is in no revision of the
            // stack.
            var service = state.FindService(stack.Name, spec.Name);
            var earlier = before.GetValueOrDefault(spec.Name) ?? service?.FileSpec;

            // A new user of an image that a client sent runs it too: its name may mean nothing on the nodes.
            if (earlier?.Container.Image != spec.Container.Image)
                earlier = before.Values.FirstOrDefault(s =>
                    s.Container.Image == spec.Container.Image && s.Container.BuiltImage is not null && s.Build is null
                ) ?? earlier;
            return Pin(state, service, earlier, spec, request);
        }
    }

    private static ServiceSpec Pin(
        Snapshot state,
        Service? service,
        ServiceSpec? before,
        ServiceSpec spec,
        PreparedStackDeployment request
    )
    {
        var retained = ReuseDigest(state, service, before, spec, request);
        if (
            retained.Container.BuiltImage is not null
            || !NeedsLookup(spec, request.ResolveImage, request.BuiltImages)
            || request.Images.Digests.GetValueOrDefault(spec.Container.Image) is not { } digest
        )
            return retained;

        // Without pinning, nodes may have run any image under this name, so the pinned digest is meaningless.
        var isThatOne = before is { ImageByName: false } && FindRunningDigest(state, service, retained) == digest;
        return isThatOne ? retained : retained with { Container = retained.Container with { ImageDigest = digest } };
    }

    // A resolved digest stays valid until the name changes: deploying the same file again changes nothing. A built
    // image stays valid until it is built again, or until a registry must be asked in any case.
    private static ServiceSpec ReuseDigest(
        Snapshot state,
        Service? service,
        ServiceSpec? before,
        ServiceSpec spec,
        PreparedStackDeployment request
    )
    {
        var known = before?.Container.Image == spec.Container.Image ? before.Container : null;
        var built = request.BuiltImages.GetValueOrDefault(spec.Name)
            ?? FindNewLocalImage(state, service, known, spec, request)
            ?? (CanKeepDigest(state, before, spec, request) ? known?.BuiltImage : null);
        return spec with
        {
            ImageByName = request.ResolveImage == ImageTagResolutionMode.Never && built is null,
            Container = spec.Container with
            {
                ImageDigest = built is null ? known?.ImageDigest : null,
                BuiltImage = built,
            },
        };
    }

    // The name of a deployer's image means nothing on the nodes, or something else: only a registry's image can take
    // its place.
    private static bool CanKeepDigest(
        Snapshot state,
        ServiceSpec? before,
        ServiceSpec spec,
        PreparedStackDeployment request
    ) =>
        (spec.Build is not null || before?.Build is null)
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

    /// <returns>The id of the client's own image, unless the name stands for it on the nodes anyway.</returns>
    private static string? FindNewLocalImage(
        Snapshot state,
        Service? service,
        ContainerSpec? known,
        ServiceSpec spec,
        PreparedStackDeployment request
    )
    {
        if (request.LocalImages.GetValueOrDefault(spec.Name) is not { } id || IsInRegistry(spec, request))
            return null;
        var runs =
            service is null || known is null ? null : state.FindRevision(service.Id, service.Revision)?.ImageIdentity;
        if (runs is not null)
            return runs == id ? known?.BuiltImage : id;

        // A deployer's image is on a node without its name. One that is on no node is only planned.
        var named = state.Images.Select(i => i.Find(spec.Container.Image)?.Id).OfType<string>().ToList();
        return (named.Count > 0 ? named.TrueForAll(other => other == id) : state.Images.All(i => i.Find(id) is null))
            ? null
            : id;
    }

    /// <returns>
    /// The digest that its containers already run, if none of them would be replaced; otherwise, or if it is unknown,
    /// null.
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
