using System.Buffers.Binary;
using System.Formats.Tar;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gantry.Model.Networks;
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
        using var content = new UnnamedImageArchive(archive, call);
        await using var stream = await http.OpenAsync(
            call, HttpMethod.Post, EngineApiPath.Of("images", "load").With("quiet", true), new EngineRequestBody(content), Timeout.InfiniteTimeSpan, http.Deadlines.PullSilence, ct);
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
/// An image archive without the names in it, which the engine would take from the images that have them. Only the files that make up an
/// image are passed on, under headers of our own, so the engine cannot read the archive differently than we did.
/// </summary>
/// <remarks>source: moby image/tarexport/load.go; containerd core/images/archive/importer.go</remarks>
internal sealed partial class UnnamedImageArchive(Stream archive, EngineCallDescription call) : HttpContent
{
    private const int BlockBytes = 512;
    private const int LongestIndex = 1 << 20;

    private static readonly string[] KeptMembers = ["Config", "Layers", "schemaVersion", "manifests", "mediaType", "digest", "size", "platform", "annotations"];
    private static readonly string[] NameAnnotations = ["io.containerd.image.name", "org.opencontainers.image.ref.name"];

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        try
        {
            await using var reader = new TarReader(archive, leaveOpen: true);
            while (await reader.GetNextEntryAsync(copyData: false, cancellationToken) is { } entry)
                await CopyAsync(entry, stream, cancellationToken);
        }
        catch (Exception invalid) when (invalid is InvalidDataException or EndOfStreamException or FormatException or OverflowException or JsonException or InvalidOperationException or ArgumentException or NotSupportedException)
        {
            throw EngineException.Refused(null, call, $"it is not an archive as 'docker save' writes them: {invalid.Message}");
        }

        await archive.CopyToAsync(Stream.Null, cancellationToken);
        await stream.WriteAsync(new byte[2 * BlockBytes], cancellationToken);
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }

    private static async Task CopyAsync(TarEntry entry, Stream to, CancellationToken ct)
    {
        // Engines before 25 write a layer that an image has twice as a link.
        if (entry.EntryType is TarEntryType.SymbolicLink && ContentPath().IsMatch(entry.Name) && entry.LinkName.StartsWith("../", StringComparison.Ordinal) && ContentPath().IsMatch(entry.LinkName[3..]))
            await to.WriteAsync(Header(entry, 0), ct);
        if (entry.EntryType is not (TarEntryType.RegularFile or TarEntryType.V7RegularFile) || entry.DataStream is not { } content)
            return;
        if (entry.Name is "manifest.json" or "index.json" && entry.Length <= LongestIndex)
            content = new MemoryStream(Encoding.UTF8.GetBytes(WithoutNames(await JsonNode.ParseAsync(content, cancellationToken: ct)).ToJsonString()));
        else if (!ContentPath().IsMatch(entry.Name))
            return;
        await to.WriteAsync(Header(entry, content.Length), ct);
        await content.CopyToAsync(to, ct);
        await to.WriteAsync(new byte[-content.Length & (BlockBytes - 1)], ct);
    }

    // manifest.json is a list of images, index.json has one in `manifests`.
    private static JsonNode WithoutNames(JsonNode? index)
    {
        var images = index as JsonArray ?? index?["manifests"]?.AsArray() ?? throw new InvalidDataException("Its index lists no images.");
        foreach (var members in images.Append(index).OfType<JsonObject>())
        {
            foreach (var other in members.Select(m => m.Key).Except(KeptMembers).ToList())
                members.Remove(other);
            foreach (var name in NameAnnotations)
                members["annotations"]?.AsObject().Remove(name);
        }

        return images.Root;
    }

    // A ustar header with the size as GNU tar writes large ones. TarWriter cannot pass on a file from one stream to another unless it can seek.
    private static byte[] Header(TarEntry entry, long size)
    {
        var header = new byte[BlockBytes];
        Encoding.ASCII.GetBytes(entry.Name, header);
        "0000644"u8.CopyTo(header.AsSpan(100));
        header[124] = 0x80;
        BinaryPrimitives.WriteInt64BigEndian(header.AsSpan(128), size);
        "        "u8.CopyTo(header.AsSpan(148));
        header[156] = (byte)(entry.EntryType is TarEntryType.SymbolicLink ? '2' : '0');
        Encoding.ASCII.GetBytes(entry.EntryType is TarEntryType.SymbolicLink ? entry.LinkName : "", header.AsSpan(157));
        "ustar  "u8.CopyTo(header.AsSpan(257));
        Encoding.ASCII.GetBytes($"{Convert.ToString(header.Sum(b => b), 8).PadLeft(6, '0')}\0", header.AsSpan(148));
        return header;
    }

    [GeneratedRegex(@"\A(oci-layout|blobs/sha256/[0-9a-f]{64}|[0-9a-f]{64}(\.json|/layer\.tar))\z")]
    private static partial Regex ContentPath();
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
        if (addresses.Exists(NetworkSubnetCalculator.IsLoopback) && !await HasOwnHostsEntryAsync(name, ct))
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
