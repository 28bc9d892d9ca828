using System.Collections.ObjectModel;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Delivery.RegistryLogins;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Images;
using Gantry.Model.NodeOperations;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Delivery.Images;

/// <summary>Asks registries, through a worker, which digests image tags currently point to.</summary>
internal sealed class ImageDigestLookup(
    StateStore store,
    DataKeyCipher cipher,
    NodeClient nodeClient,
    TimeProvider time
)
{
    /// <summary>
    /// Maximum concurrent look-ups. Each takes one or two requests to a registry; more at once could look like an
    /// attack.
    /// </summary>
    private const int MaxConcurrency = 4;

    // Timeout for all images together: a deploy with more images does not wait longer.
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(30);

    /// <param name="images">Names as written in files.</param>
    /// <param name="logins">Logins sent with the request; for other hosts those stored for the stack are used.</param>
    public async Task<ImageLookupResults> FindAsync(
        IEnumerable<string> images,
        string stack,
        IReadOnlyList<RegistryLogin> logins,
        CancellationToken ct
    )
    {
        var requested = images.Distinct().Order(StringComparer.Ordinal).ToList();
        if (requested.Count == 0)
            return ImageLookupResults.None;

        using var timeoutCts = new CancellationTokenSource(LookupTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        using var semaphore = new SemaphoreSlim(MaxConcurrency);
        var results = await Task.WhenAll(requested.Select(ResolveThrottledAsync));

        var digests = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var warnings = new List<string>();
        foreach (var (image, answer) in requested.Zip(results))
        {
            if (answer.Digest is { } digest)
                digests[image] = digest;
            else
                warnings.Add(
                    $"Could not resolve image {image} to a digest in its registry. Running tasks keep their image, and new tasks pull it by its tag. {answer.Problem}"
                );
        }

        return new ImageLookupResults(digests, warnings)
        {
            Problems = requested
                .Zip(results)
                .Where(pair => pair.Second.Digest is null)
                .ToDictionary(pair => pair.First, pair => $"{pair.Second.Problem}"),
        };

        async Task<ImageLookupResult> ResolveThrottledAsync(string image)
        {
            try
            {
                await semaphore.WaitAsync(linkedCts.Token);
                try
                {
                    return await ResolveAsync(image, stack, logins, linkedCts.Token);
                }
                finally
                {
                    semaphore.Release();
                }
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
                return new ImageLookupResult(Digest: null, $"No response within {LookupTimeout.TotalSeconds:0} s.");
            }
        }
    }

    /// <param name="logins">See <see cref="FindAsync"/>.</param>
    public async Task<ImageLookupResult> ResolveAsync(
        string image,
        string? stack,
        IReadOnlyList<RegistryLogin> logins,
        CancellationToken ct
    )
    {
        if (ClusterRegistry.Contains(image))
            return store.Current.FindRegistryImage(image) is { } manifest
                ? new ImageLookupResult(manifest.Descriptor.Digest)
                : new ImageLookupResult(Digest: null, "It is not in the cluster's registry.");

        var host = ImageReferenceParser.GetRegistryHost(image);
        var own = logins.FirstOrDefault(l => l.Host == host)
            ?? (stack is null ? null : EncryptedRegistryLoginReader.Find(store.Current, host, stack, cipher));
        var shared = EncryptedRegistryLoginReader.Find(store.Current, host, stack: null, cipher);

        // A login may have expired, and some registries then refuse even their public images.
        ImageLookupResult? refusal = null;
        foreach (var login in new[] { own, shared }.Where(login => login is not null).Distinct().Append(null))
        {
            var answer = await AskAsync(image, login, ct);
            if (answer.Digest is not null)
                return answer;

            // Without a login, a private image is only "denied", whatever is wrong.
            if (login is not null || refusal is null)
                refusal = answer;
        }

        return refusal!;
    }

    private async Task<ImageLookupResult> AskAsync(string image, RegistryLogin? login, CancellationToken ct)
    {
        try
        {
            return new ImageLookupResult(await nodeClient.CallAnyAsync(new NodeCommand.ResolveImage(image, login), ct));
        }
        catch (NodeOperationException ex)
        {
            return new ImageLookupResult(Digest: null, ex.Reason);
        }
    }
}

/// <summary>The digest that a registry currently returns for a tag.</summary>
/// <param name="Digest"><c>sha256:…</c>; null when it could not be resolved.</param>
/// <param name="Problem">Why it could not be resolved, for display.</param>
internal sealed record ImageLookupResult(string? Digest, string? Problem = null);

/// <summary>The digests and warnings from looking up images in their registries.</summary>
/// <param name="Digests">
/// Digests by image name as written in the files. Images that could not be resolved are missing.
/// </param>
/// <param name="Warnings">Which images could not be resolved and why, one sentence per image.</param>
internal sealed record ImageLookupResults(IReadOnlyDictionary<string, string> Digests, IReadOnlyList<string> Warnings)
{
    public static readonly ImageLookupResults None = new(ReadOnlyDictionary<string, string>.Empty, []);

    /// <summary>The answer for each image that could not be resolved.</summary>
    public IReadOnlyDictionary<string, string> Problems { get; init; } = ReadOnlyDictionary<string, string>.Empty;
}
