using System.Buffers.Binary;
using System.Formats.Tar;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Gantry.Worker.Docker;

/// <summary>
/// An image archive with its tags removed, because loading them would untag existing images. Only the files that make
/// up an image are passed on, with rewritten headers, so the engine cannot parse the archive differently than we did.
/// </summary>
/// <remarks>source: moby image/tarexport/load.go; containerd core/images/archive/importer.go</remarks>
internal sealed partial class UnnamedImageArchive(Stream archive, EngineCallDescription call) : HttpContent
{
    private const int BlockBytes = 512;
    private const int MaxIndexLength = 1 << 20;

    private static readonly string[] KeptMembers =
    [
        "Config",
        "Layers",
        "schemaVersion",
        "manifests",
        "mediaType",
        "digest",
        "size",
        "platform",
        "annotations",
    ];
    private static readonly string[] NameAnnotations =
    [
        "io.containerd.image.name",
        "org.opencontainers.image.ref.name",
    ];

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(
        Stream stream,
        TransportContext? context,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await using var reader = new TarReader(archive, leaveOpen: true);
            while (await reader.GetNextEntryAsync(copyData: false, cancellationToken) is { } entry)
                await CopyAsync(entry, stream, cancellationToken);
        }
        catch (Exception ex)
            when (ex
                    is InvalidDataException
                        or EndOfStreamException
                        or FormatException
                        or OverflowException
                        or JsonException
                        or InvalidOperationException
                        or ArgumentException
                        or NotSupportedException
            )
        {
            throw EngineException.CreateRefused(
                null,
                call,
                $"it is not an archive as 'docker save' writes them: {ex.Message}"
            );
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
        if (
            entry.EntryType is TarEntryType.SymbolicLink
            && ContentPathRegex().IsMatch(entry.Name)
            && entry.LinkName.StartsWith("../", StringComparison.Ordinal)
            && ContentPathRegex().IsMatch(entry.LinkName[3..])
        )
            await to.WriteAsync(BuildHeader(entry, 0), ct);
        if (
            entry.EntryType is not (TarEntryType.RegularFile or TarEntryType.V7RegularFile)
            || entry.DataStream is not { } content
        )
            return;
        if (entry.Name is "manifest.json" or "index.json" && entry.Length <= MaxIndexLength)
            content = new MemoryStream(
                Encoding.UTF8.GetBytes(
                    WithoutNames(await JsonNode.ParseAsync(content, cancellationToken: ct)).ToJsonString()
                )
            );
        else if (!ContentPathRegex().IsMatch(entry.Name))
            return;
        await to.WriteAsync(BuildHeader(entry, content.Length), ct);
        await content.CopyToAsync(to, ct);
        await to.WriteAsync(new byte[-content.Length & (BlockBytes - 1)], ct);
    }

    // manifest.json is a list of images, index.json has one in `manifests`.
    private static JsonNode WithoutNames(JsonNode? index)
    {
        var images =
            index as JsonArray
            ?? index?["manifests"]?.AsArray()
            ?? throw new InvalidDataException("Its index lists no images.");
        foreach (var members in images.Append(index).OfType<JsonObject>())
        {
            foreach (var other in members.Select(m => m.Key).Except(KeptMembers).ToList())
                members.Remove(other);
            foreach (var name in NameAnnotations)
                members["annotations"]?.AsObject().Remove(name);
        }

        return images.Root;
    }

    // A ustar header with the size as GNU tar writes large ones. TarWriter cannot pass on a file from one stream to
    // another unless it can seek.
    private static byte[] BuildHeader(TarEntry entry, long size)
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
    private static partial Regex ContentPathRegex();
}
