using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Gantry.Model.Services;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

internal sealed partial class DockerImageApi(EngineHttpClient http) : IEngineImageApi
{
    public Task<ImageDetails> InspectAsync(string image, CancellationToken ct) => http.SendAsync(
        new EngineCallDescription("inspect image", image), HttpMethod.Get, EngineApiPath.Of("images", image, "json"), body: null,
        DockerJsonContext.Default.ImageDetails, ct);

    public async Task<IReadOnlyList<ImageSummary>> ListAsync(EngineObjectFilter filter, CancellationToken ct) =>
        await http.SendAsync(
            new EngineCallDescription("list images"), HttpMethod.Get,
            EngineApiPath.Of("images", "json").With("filters", filter.ToQuery()), body: null,
            DockerJsonContext.Default.ImageSummaries, ct);

    public async IAsyncEnumerable<PullProgress> PullAsync(
        string image, string? platform, EngineRegistryAuth? login, [EnumeratorCancellation] CancellationToken ct)
    {
        var call = new EngineCallDescription("pull image", image);
        await RegistryAddressCheck.RunAsync(call, image, ct);
        var path = EngineApiPath.Of("images", "create").With("fromImage", ImageReferenceParser.WithTag(image)).With("platform", platform);
        await using var stream = await http.OpenAsync(
            call, HttpMethod.Post, path, EngineRequestBody.FromLogin(login), http.Deadlines.PullSilence,
            http.Deadlines.PullSilence, ct);
        await foreach (var progress in ReadAsync(stream, call, ct))
            yield return progress;
    }

    public async Task<DistributionInspectResponse> InspectInRegistryAsync(string image, EngineRegistryAuth? login, CancellationToken ct)
    {
        var call = new EngineCallDescription("get the registry digest of image", image);
        await RegistryAddressCheck.RunAsync(call, image, ct);
        return await http.SendAsync(
            call, HttpMethod.Get, EngineApiPath.Of("distribution", ImageReferenceParser.WithTag(image), "json"), EngineRequestBody.FromLogin(login), DockerJsonContext.Default.DistributionInspectResponse, ct);
    }

    public Task RemoveAsync(string image, bool force, CancellationToken ct) => http.SendAsync(
        new EngineCallDescription("remove image", image), HttpMethod.Delete,
        EngineApiPath.Of("images", image).With("force", force), body: null, ct);

    public Task TagAsync(string image, string repository, string tag, CancellationToken ct) => http.SendAsync(
        new EngineCallDescription("tag image", image), HttpMethod.Post,
        EngineApiPath.Of("images", image, "tag").With("repo", repository).With("tag", tag), body: null, ct);

    public async Task<Stream> SaveAsync(string image, CancellationToken ct) => await http.OpenAsync(
        new EngineCallDescription("save image", image), HttpMethod.Get, EngineApiPath.Of("images", image, "get"), body: null, http.Deadlines.PullSilence,
        http.Deadlines.PullSilence, ct);

    public async Task<string> LoadAsync(Stream archive, CancellationToken ct)
    {
        var call = new EngineCallDescription("load an image");

        // It responds only after it has read the whole archive, however long that takes: the archive has its own timeout.
        await using var stream = await http.OpenAsync(
            call, HttpMethod.Post, EngineApiPath.Of("images", "load").With("quiet", true), EngineRequestBody.FromTar(archive), Timeout.InfiniteTimeSpan, http.Deadlines.PullSilence, ct);
        string? loaded = null;
        await foreach (var line in ReadAsync(stream, call, ct))
            loaded = LoadedImage().Match(line.Text ?? "") is { Success: true } match ? match.Groups[1].Value : loaded;
        return loaded ?? throw EngineException.Refused(status: null, call, "the archive contains no image");
    }

    // source: moby image/tarexport/load.go and daemon/containerd/image_exporter.go
    [GeneratedRegex(@"^Loaded image(?: ID)?: (\S+)")]
    private static partial Regex LoadedImage();

    /// <summary>Creates an image with one layer from a tar of its files.</summary>
    /// <param name="changes">Dockerfile lines such as <c>CMD ["sh"]</c>.</param>
    public async Task ImportAsync(
        Stream tar, string repository, string tag, IReadOnlyList<string> changes, CancellationToken ct)
    {
        var call = new EngineCallDescription("import image", $"{repository}:{tag}");
        var path = EngineApiPath.Of("images", "create").With("fromSrc", "-").With("repo", repository).With("tag", tag);
        foreach (var change in changes)
            path = path.With("changes", change);
        await using var stream = await http.OpenAsync(
            call, HttpMethod.Post, path, EngineRequestBody.FromTar(tar), http.Deadlines.PullSilence, http.Deadlines.PullSilence, ct);
        await foreach (var _ in ReadAsync(stream, call, ct))
        {
            // Only errors matter, and those are thrown.
        }
    }

    // The status code was sent before the work began, so an error arrives as one of the lines.
    private async IAsyncEnumerable<PullProgress> ReadAsync(
        EngineResponseStream stream, EngineCallDescription call, [EnumeratorCancellation] CancellationToken ct)
    {
        await foreach (var progress in http.ReadValuesAsync(stream, call, DockerJsonContext.Default.PullProgress, ct))
        {
            yield return progress.Error is { } error
                ? throw EngineException.Refused(status: null, call, error)
                : progress;
        }
    }
}

/// <summary>
/// Keeps an image's name from making the engine send requests where its author cannot: to a link-local address, where the machine's
/// provider may hand out credentials, or to the node's loopback under a name that does not say so. The manager decides who may use
/// a name that does.
/// </summary>
internal static class RegistryAddressCheck
{
    private const string HostsFile = "/etc/hosts";

    /// <summary>As long as the resolver gives one server. A node that reaches registries by a proxy may have none that answers.</summary>
    private static readonly TimeSpan LongestLookup = TimeSpan.FromSeconds(5);

    /// <exception cref="EngineException">The registry of the image must not be asked.</exception>
    public static async Task RunAsync(EngineCallDescription call, string image, CancellationToken ct)
    {
        var registry = ImageReferenceParser.HostOf(image);
        if (registry == ImageReferenceParser.DefaultHost || ImageReferenceParser.IsOnLoopbackHost(image))
            return;
        var name = registry.Split(':')[0];
        var addresses = ImageReferenceParser.AddressOf(image) is { } given ? [given] : await ResolveAsync(name, ct);
        if (addresses.Exists(a => a.IsIPv6LinkLocal || a.GetAddressBytes() is [169, 254, _, _]))
            throw EngineException.Refused(null, call, $"{registry} is at a link-local address, and Gantry does not use those as registries");
        if (addresses.Exists(ImageReferenceParser.IsLoopback) && !await HasOwnHostsEntryAsync(name, ct))
            throw EngineException.Refused(null, call, $"{name} resolves to this node's loopback address. If the registry is there, name it localhost in the image, or give {name} a line of its own in {HostsFile}");
    }

    private static async Task<List<IPAddress>> ResolveAsync(string name, CancellationToken ct)
    {
        try
        {
            // For the machine's own name, .NET adds the addresses of all interfaces; each has one in fe80::/10, which the engine cannot reach by a name.
            var addresses = await System.Net.Dns.GetHostAddressesAsync(name, ct).WaitAsync(LongestLookup, ct);
            return [.. addresses.Where(a => !a.IsIPv6LinkLocal).Select(a => a.IsIPv4MappedToIPv6 ? a.MapToIPv4() : a)];
        }
        catch (Exception unknown) when (unknown is SocketException or ArgumentException or TimeoutException)
        {
            // The engine may have a proxy that knows the name; otherwise it reports this itself.
            return [];
        }
    }

    // The node's administrator chose such a name, as Debian does for the machine's own. The aliases of localhost are on every machine.
    private static async Task<bool> HasOwnHostsEntryAsync(string name, CancellationToken ct) => File.Exists(HostsFile) && (await File.ReadAllLinesAsync(HostsFile, ct))
        .Select(line => line.Split('#')[0].Split((char[])[' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
        .Any(names => names.Contains(name, StringComparer.OrdinalIgnoreCase) && !names.Any(n => n.Contains("localhost", StringComparison.OrdinalIgnoreCase)));
}
