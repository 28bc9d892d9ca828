using System.Net;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Gantry.Model.Services;
using Gantry.Wire.Images;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Calls the image endpoints of the Docker Engine API.</summary>
internal sealed partial class DockerImageApi(EngineHttpClient http) : IEngineImageApi
{
    private static readonly EngineApiVersion? WithIdentity = EngineApiVersion.Parse(
        RegistryEvidence.IdentityApiVersion
    );

    public async Task<ImageDetails> InspectAsync(string image, CancellationToken ct)
    {
        var hasIdentity = await http.GetOfferedVersionAsync(ct) >= WithIdentity;
        var details = await http.SendAsync(
            new EngineCallDescription("inspect image", image),
            HttpMethod.Get,
            EngineApiPath.FromSegments("images", image, "json").With("manifests", true),
            body: null,
            DockerJsonContext.Default.ImageDetails,
            ct,
            hasIdentity ? WithIdentity : null
        );
        return hasIdentity && details.Identity is null ? details with { Identity = new() } : details;
    }

    public async Task<IReadOnlyList<ImageSummary>> ListAsync(EngineObjectFilter filter, CancellationToken ct) =>
        await http.SendAsync(
            new EngineCallDescription("list images"),
            HttpMethod.Get,
            EngineApiPath.FromSegments("images", "json").With("filters", filter.ToQuery()),
            body: null,
            DockerJsonContext.Default.ImageSummaries,
            ct
        );

    public async IAsyncEnumerable<PullProgress> PullAsync(
        string image,
        string? platform,
        EngineRegistryAuth? login,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var call = new EngineCallDescription("pull image", image);
        await RegistryAddressCheck.RunAsync(call, image, ct);
        var path = EngineApiPath
            .FromSegments("images", "create")
            .With("fromImage", ImageReferenceParser.WithTag(image))
            .With("platform", platform);
        await using var stream = await http.OpenAsync(
            call,
            HttpMethod.Post,
            path,
            EngineRequestBody.FromLogin(login),
            http.Deadlines.PullSilence,
            http.Deadlines.PullSilence,
            ct
        );
        await foreach (var progress in ReadAsync(stream, call, ct))
            yield return progress;
    }

    public async Task<DistributionInspectResponse> InspectInRegistryAsync(
        string image,
        EngineRegistryAuth? login,
        CancellationToken ct
    )
    {
        var call = new EngineCallDescription("get the registry digest of image", image);
        await RegistryAddressCheck.RunAsync(call, image, ct);
        return await http.SendAsync(
            call,
            HttpMethod.Get,
            EngineApiPath.FromSegments("distribution", ImageReferenceParser.WithTag(image), "json"),
            EngineRequestBody.FromLogin(login),
            DockerJsonContext.Default.DistributionInspectResponse,
            ct
        );
    }

    public Task RemoveAsync(string image, bool force, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription("remove image", image),
            HttpMethod.Delete,
            EngineApiPath.FromSegments("images", image).With("force", force),
            body: null,
            ct
        );

    public Task TagAsync(string image, string repository, string tag, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription("tag image", image),
            HttpMethod.Post,
            EngineApiPath.FromSegments("images", image, "tag").With("repo", repository).With("tag", tag),
            body: null,
            ct
        );

    public async Task<Stream> SaveAsync(string image, CancellationToken ct) =>
        await http.OpenAsync(
            new EngineCallDescription("save image", image),
            HttpMethod.Get,
            EngineApiPath.FromSegments("images", image, "get"),
            body: null,
            http.Deadlines.PullSilence,
            http.Deadlines.PullSilence,
            ct
        );

    public async Task<string> LoadAsync(Func<Stream, CancellationToken, Task> write, CancellationToken ct)
    {
        var call = new EngineCallDescription("load an image");

        // The engine responds only after it has read the whole archive, however long that takes.
        using var content = new WrittenContent(write);
        await using var stream = await http.OpenAsync(
            call,
            HttpMethod.Post,
            EngineApiPath.FromSegments("images", "load").With("quiet", true),
            new EngineRequestBody(content),
            Timeout.InfiniteTimeSpan,
            http.Deadlines.PullSilence,
            ct
        );
        var output = string.Concat(await ReadAsync(stream, call, ct).Select(line => line.Text).ToListAsync(ct));
        if (LoadedImageRegex().Match(output) is not { Success: true } loaded)
            throw EngineException.CreateRefused(status: null, call, "the archive contains no image");
        var id = loaded.Groups[1].Value;
        if (UnpackErrorRegex().Match(output) is not { Success: true } error)
            return id;

        // containerd's image store keeps an image that it could not unpack, and the next transfer would take it for whole.
        await RemoveAsync(id, force: false, ct);
        throw EngineException.CreateRefused(status: null, call, error.Groups[1].Value);
    }

    // source: moby image/tarexport/load.go and daemon/containerd/image_exporter.go
    [GeneratedRegex(@"^Loaded image(?: ID)?: (\S+)", RegexOptions.Multiline)]
    private static partial Regex LoadedImageRegex();

    [GeneratedRegex(@"^Error unpacking image \S+ (.*)", RegexOptions.Multiline)]
    private static partial Regex UnpackErrorRegex();

    /// <summary>Creates an image with one layer from a tar of its files.</summary>
    /// <param name="changes">Dockerfile lines such as <c>CMD ["sh"]</c>.</param>
    public async Task ImportAsync(
        Stream tar,
        string repository,
        string tag,
        IReadOnlyList<string> changes,
        CancellationToken ct
    )
    {
        var call = new EngineCallDescription("import image", $"{repository}:{tag}");
        var path = EngineApiPath
            .FromSegments("images", "create")
            .With("fromSrc", "-")
            .With("repo", repository)
            .With("tag", tag);
        foreach (var change in changes)
            path = path.With("changes", change);
        await using var stream = await http.OpenAsync(
            call,
            HttpMethod.Post,
            path,
            EngineRequestBody.FromTar(tar),
            http.Deadlines.PullSilence,
            http.Deadlines.PullSilence,
            ct
        );
        await foreach (var _ in ReadAsync(stream, call, ct))
        {
            // Only errors matter, and those are thrown.
        }
    }

    // The status code was sent before the work began, so an error arrives as one of the lines.
    private async IAsyncEnumerable<PullProgress> ReadAsync(
        EngineResponseStream stream,
        EngineCallDescription call,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        await foreach (var progress in http.ReadValuesAsync(stream, call, DockerJsonContext.Default.PullProgress, ct))
        {
            yield return (progress.ErrorDetail?.Text ?? progress.Error) is { } error
                ? throw EngineException.CreateRefused(status: null, call, error)
                : progress;
        }
    }

    private sealed class WrittenContent(Func<Stream, CancellationToken, Task> write) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            write(stream, CancellationToken.None);

        protected override Task SerializeToStreamAsync(
            Stream stream,
            TransportContext? context,
            CancellationToken cancellationToken
        ) => write(stream, cancellationToken);

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
