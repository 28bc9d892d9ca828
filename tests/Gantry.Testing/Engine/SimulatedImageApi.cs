using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Gantry.Model.Services;
using Gantry.Wire.Images;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Testing.Engine;

internal sealed class SimulatedImageApi(SimulatedEngineState state) : IEngineImageApi
{
    private const long Bytes = 40_000_000;
    private const int Steps = 4;

    /// <summary>Every engine can pull a <c>sim:</c> image by the digest that another has reported.</summary>
    private static readonly ConcurrentDictionary<string, SimulatedImage> NamedImagesByDigest = [];

    /// <summary>
    /// Finds a local image by any of its names, and its id, which is the same in every run. Call only under the state's
    /// lock.
    /// </summary>
    public static (string Reference, string Id, SimulatedImage Image) Find(
        SimulatedEngineState state,
        EngineCallDescription call,
        string image
    )
    {
        foreach (var (reference, found) in state.LocalImages)
        {
            var id = GetId(reference, found);
            if (
                reference == ImageReferenceParser.WithTag(image)
                || id == image
                || GetDigests(state, reference, found).Contains(image)
            )
                return (reference, id, found);
        }

        throw SimulatedErrorFactory.NotFound(call, $"No such image: {image}");
    }

    public async Task<ImageDetails> InspectAsync(string image, CancellationToken ct)
    {
        var call = new EngineCallDescription("inspect image", image);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var (reference, id, found) = Find(state, call, image);
            var summary = ListImages().First(other => other.Id == id);
            var config = SimulatedImageArchive.Describe(found.FirstName ?? reference, found);
            return new ImageDetails
            {
                Id = id,
                RepoTags = summary.RepoTags,
                RepoDigests = summary.RepoDigests,
                Identity = new EngineImageIdentity(summary.RepoDigests is [] ? null : [default]),
                Created = found.CreatedAt,
                Size = Bytes,
                Os = "linux",
                Architecture = "amd64",
                RootFS = new ImageLayers(config.Layers),
                Config = config.Config,
            };
        }
    }

    public async Task<IReadOnlyList<ImageSummary>> ListAsync(EngineObjectFilter filter, CancellationToken ct)
    {
        var call = new EngineCallDescription("list images");
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
            return [.. ListImages().Where(image => Matches(call, filter, image.RepoTags))];
    }

    public async IAsyncEnumerable<PullProgress> PullAsync(
        string image,
        string? platform,
        EngineRegistryAuth? login,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var call = new EngineCallDescription("pull image", image);
        await state.Gate.EnterAsync(call, ct, state.Gate.Deadlines.PullSilence);
        state.CheckLogin(call, login);
        var reference = ImageReferenceParser.WithTag(image);
        var remote = GetRemote(call, reference);
        yield return new PullProgress { Status = $"Pulling from {reference}" };

        for (var step = 1; step <= Steps && remote.PullDuration > TimeSpan.Zero; step++)
        {
            await state.Gate.DuringAsync(call, token => Task.Delay(remote.PullDuration / Steps, state.Time, token), ct);
            yield return new PullProgress
            {
                Layer = SimulatedEngineState.ComputeDigest(reference)[..12],
                Status = "Downloading",
                Bytes = new ProgressBytes(Bytes * step / Steps, Bytes),
            };
        }

        lock (state.Lock)
        {
            state.LocalImages[reference] = remote;
            state.Events.Publish("image", "pull", reference, new Dictionary<string, string> { ["name"] = reference });
        }

        yield return new PullProgress { Status = $"Status: Downloaded newer image for {reference}" };
    }

    public async Task<DistributionInspectResponse> InspectInRegistryAsync(
        string image,
        EngineRegistryAuth? login,
        CancellationToken ct
    )
    {
        var call = new EngineCallDescription("get the registry digest of image", image);
        await state.Gate.EnterAsync(call, ct);
        state.CheckLogin(call, login);
        var reference = ImageReferenceParser.WithTag(image);
        var digest = GetId(reference, GetRemote(call, reference));
        lock (state.Lock)
            state.ServedManifests++;
        return new DistributionInspectResponse { Descriptor = new ImageManifestDescriptor(digest) };
    }

    public async Task RemoveAsync(string image, bool force, CancellationToken ct)
    {
        var call = new EngineCallDescription("remove image", image);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var (reference, id, _) = Find(state, call, image);
            var isLastName = state.LocalImages.Count(other => GetId(other.Key, other.Value) == id) == 1;
            if (!force && isLastName && state.Containers.Find(c => c.ImageId == id) is { } user)
            {
                throw SimulatedErrorFactory.Conflict(
                    call,
                    $"conflict: unable to remove repository reference \"{image}\" "
                        + $"(must force) - container {user.Id[..12]} is using its referenced image"
                );
            }

            state.LocalImages.Remove(reference);
            state.Events.Publish("image", "delete", id, new Dictionary<string, string> { ["name"] = reference });
        }
    }

    public async Task TagAsync(string image, string repository, string tag, CancellationToken ct)
    {
        var call = new EngineCallDescription("tag image", image);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var (reference, id, found) = Find(state, call, image);
            var name = $"{repository}:{tag}";
            if (reference == name)
                return;

            // An image stays without a name, if that was its last.
            if (
                state.LocalImages.Remove(name, out var replaced)
                && !ListImages().Any(other => other.Id == GetId(name, replaced))
            )
                state.LocalImages[GetId(name, replaced)] = replaced with { FirstName = replaced.FirstName ?? name };
            state.LocalImages.Remove(id);
            state.LocalImages[name] = found with { FirstName = found.FirstName ?? reference };
            state.Events.Publish("image", "tag", id, new Dictionary<string, string> { ["name"] = name });
        }
    }

    public async Task<Stream> SaveAsync(string image, CancellationToken ct)
    {
        var call = new EngineCallDescription("save image", image);
        await state.Gate.EnterAsync(call, ct);
        (string Reference, string Id, SimulatedImage Image) found;
        lock (state.Lock)
            found = Find(state, call, image);
        return await SimulatedImageArchive.SaveAsync(found.Image.FirstName ?? found.Reference, found.Image, ct);
    }

    public async Task<string> LoadAsync(Func<Stream, CancellationToken, Task> write, CancellationToken ct)
    {
        var call = new EngineCallDescription("load an image");
        await state.Gate.EnterAsync(call, ct);
        using var archive = new MemoryStream();
        await write(archive, ct);
        archive.Position = 0;
        var image = await SimulatedImageArchive.LoadAsync(archive, ct)
            ?? throw SimulatedErrorFactory.BadRequest(call, "invalid archive: does not contain a manifest.json");
        var id = GetId(image.FirstName!, image);
        lock (state.Lock)
        {
            if (!ListImages().Any(other => other.Id == id))
                state.LocalImages[id] = image;
            state.Events.Publish("image", "load", id, new Dictionary<string, string> { ["name"] = id });
        }

        return id;
    }

    private IEnumerable<ImageSummary> ListImages() =>
        state
            .LocalImages.GroupBy(named => GetId(named.Key, named.Value))
            .Select(names => new ImageSummary
            {
                Id = names.Key,
                RepoTags = [.. names.SelectMany(named => GetTags(named.Key))],
                RepoDigests = [.. names.SelectMany(named => GetDigests(state, named.Key, named.Value))],
                Labels = names.First().Value.Labels!,
                Size = Bytes,
            });

    private static bool Matches(EngineCallDescription call, EngineObjectFilter filter, IReadOnlyList<string> tags) =>
        filter.Terms.All(term =>
            term.Key switch
            {
                "reference" => term.Value.Intersect(tags).Any(),
                _ => throw SimulatedErrorFactory.BadRequest(call, $"Invalid filter '{term.Key}'"),
            }
        );

    private SimulatedImage GetRemote(EngineCallDescription call, string reference)
    {
        lock (state.Lock)
        {
            var remote = state.RemoteImages.GetValueOrDefault(reference)
                ?? SimulatedImage.FromReference(reference)
                ?? NamedImagesByDigest.GetValueOrDefault(reference)
                ?? state
                    .RemoteImages.Where(r => ImageReferenceParser.WithDigest(r.Key, GetId(r.Key, r.Value)) == reference)
                    .Select(r => r.Value)
                    .FirstOrDefault()
                ?? throw SimulatedErrorFactory.NotFound(
                    call,
                    $"pull access denied for {ImageReferenceParser.GetRepository(reference)}, repository does "
                        + "not exist or may require 'docker login': denied: requested access to the resource is denied"
                );
            return remote.PullError is { } error ? throw SimulatedErrorFactory.NotFound(call, error) : remote;
        }
    }

    // An image pulled by its digest has no other name.
    private static string GetId(string reference, SimulatedImage image)
    {
        reference = image.FirstName ?? reference;
        if (ImageReferenceParser.IsId(reference))
            return reference;
        if (ImageReferenceParser.GetDigest(reference) is { } digest)
            return digest;
        var id = "sha256:" + SimulatedEngineState.ComputeDigest(reference + image.Content);
        if (SimulatedImage.FromReference(reference) is { } named)
            NamedImagesByDigest[ImageReferenceParser.WithDigest(reference, id)] = named;
        return id;
    }

    private static IReadOnlyList<string> GetTags(string reference) =>
        ImageReferenceParser.HasDigest(reference) || ImageReferenceParser.IsId(reference) ? [] : [reference];

    // Images that were only added locally have no digest from a registry.
    private static IReadOnlyList<string> GetDigests(
        SimulatedEngineState state,
        string reference,
        SimulatedImage image
    ) =>
        image.FirstName is null
        && (
            ImageReferenceParser.HasDigest(reference)
            || state.RemoteImages.ContainsKey(reference)
            || SimulatedImage.FromReference(reference) is not null
        )
            ? [ImageReferenceParser.WithDigest(reference, GetId(reference, image))]
            : [];
}
