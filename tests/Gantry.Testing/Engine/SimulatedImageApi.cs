using System.Collections.Concurrent;
using System.Formats.Tar;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Nodes;
using Gantry.Model.Services;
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
            return new ImageDetails
            {
                Id = id,
                RepoTags = GetTags(reference),
                RepoDigests = GetDigests(state, reference, found),
                Size = Bytes,
                Os = "linux",
                Architecture = "amd64",
                Config = new ContainerConfig
                {
                    Volumes = found.Volumes is []
                        ? null
                        : found.Volumes.ToDictionary(path => path, _ => new EmptyObject()),
                },
            };
        }
    }

    public async Task<IReadOnlyList<ImageSummary>> ListAsync(EngineObjectFilter filter, CancellationToken ct)
    {
        var call = new EngineCallDescription("list images");
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            return
            [
                .. state
                    .LocalImages.Where(l => Matches(call, filter, l.Key))
                    .Select(l => new ImageSummary
                    {
                        Id = GetId(l.Key, l.Value),
                        RepoTags = GetTags(l.Key),
                        RepoDigests = GetDigests(state, l.Key, l.Value),
                        Labels = l.Value.Labels!,
                        Size = Bytes,
                    }),
            ];
        }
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
        var reference = ImageReferenceParser.WithTag(image);
        return new DistributionInspectResponse
        {
            Descriptor = new ImageManifestDescriptor(GetId(reference, GetRemote(call, reference))),
        };
    }

    public async Task RemoveAsync(string image, bool force, CancellationToken ct)
    {
        var call = new EngineCallDescription("remove image", image);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var (reference, id, _) = Find(state, call, image);
            if (
                !force
                && state.Containers.Find(c => ImageReferenceParser.WithTag(c.Body.Image ?? "") == reference) is { } user
            )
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
            var (reference, _, found) = Find(state, call, image);
            if (reference != $"{repository}:{tag}")
                state.LocalImages[$"{repository}:{tag}"] = found;
        }
    }

    /// <summary>Returns only what identifies the image: the behaviour of its containers cannot be sent.</summary>
    public async Task<Stream> SaveAsync(string image, CancellationToken ct)
    {
        var call = new EngineCallDescription("save image", image);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var (reference, _, found) = Find(state, call, image);
            return new MemoryStream(Encoding.UTF8.GetBytes($"{reference}\n{found.Content}"));
        }
    }

    public async Task<string> LoadAsync(Stream archive, CancellationToken ct)
    {
        var call = new EngineCallDescription("load an image");
        await state.Gate.EnterAsync(call, ct);
        using var reader = new StreamReader(archive, Encoding.Latin1);
        var text = await reader.ReadToEndAsync(ct);
        if (text.StartsWith("oci-layout", StringComparison.Ordinal))
            return await LoadLayoutAsync(Encoding.Latin1.GetBytes(text), ct);
        if (text.Split('\n') is not [var reference, var content])
            throw SimulatedErrorFactory.BadRequest(call, "invalid archive: does not contain a manifest.json");
        lock (state.Lock)
        {
            state.LocalImages[reference] = SimulatedImage.FromReference(reference)
                ?? new SimulatedImage { Content = content };
            state.Events.Publish("image", "load", reference, new Dictionary<string, string> { ["name"] = reference });
        }

        return reference;
    }

    /// <summary>Loads an image of the cluster's registry. It is known only by its ID, and runs until it is stopped.</summary>
    private async Task<string> LoadLayoutAsync(byte[] archive, CancellationToken ct)
    {
        Dictionary<string, JsonNode?> files = [];
        await using var tar = new TarReader(new MemoryStream(archive));
        while (await tar.GetNextEntryAsync(copyData: false, ct) is { DataStream: { } content } entry)
            files[entry.Name] = await JsonNode.ParseAsync(content, cancellationToken: ct);

        var config = $"{files["manifest.json"]![0]!["Config"]}";
        var id = $"sha256:{Path.GetFileName(config)}";
        var labels = files[config]!["config"]!["Labels"]!
            .AsObject()
            .ToDictionary(label => label.Key, label => $"{label.Value}");
        lock (state.Lock)
        {
            state.LocalImages[id] = new SimulatedImage { Labels = labels };
            state.Events.Publish("image", "load", id, new Dictionary<string, string> { ["name"] = id });
        }

        return id;
    }

    private static bool Matches(EngineCallDescription call, EngineObjectFilter filter, string reference) =>
        filter.Terms.All(term =>
            term.Key switch
            {
                "reference" => term.Value.Contains(reference),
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
        ImageReferenceParser.HasDigest(reference)
        || state.RemoteImages.ContainsKey(reference)
        || SimulatedImage.FromReference(reference) is not null
            ? [ImageReferenceParser.WithDigest(reference, GetId(reference, image))]
            : [];
}
