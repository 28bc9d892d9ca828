using System.Buffers;
using System.Buffers.Binary;
using System.Text.Json;
using Gantry.Model.Ids;

namespace Gantry.Model.Wire;

// An image goes from one engine to another over a bidirectional stream: the request (from a worker only), the offer, the
// acceptance, and then the archive as 'docker save' writes it, until the stream ends.

/// <summary>What a worker sends first when it needs an image that other nodes may have.</summary>
/// <param name="Image">Reference or id.</param>
public sealed record ImageTransferRequest(string Image)
{
    /// <summary>Only if no registry has the image, as far as the nodes that have it know.</summary>
    public bool IsOnlyIfLocal { get; init; }

    /// <summary>Nodes from which a transfer failed.</summary>
    public IReadOnlyList<NodeId> Failed { get; init => field = value ?? []; } = [];
}

/// <summary>What the sender of an image has, or why it sends none.</summary>
/// <param name="Id"><c>sha256:…</c>.</param>
/// <param name="Bytes">Size on disk.</param>
/// <param name="Layers">Digests of the uncompressed layers, base first.</param>
public sealed record ImageOffer(string Id, long Bytes, IReadOnlyList<string> Layers)
{
    /// <summary>Why there is no image to send; null when there is one.</summary>
    public string? Problem { get; init; }

    /// <summary>The names that it has on the sending node, as the engine lists them.</summary>
    public IReadOnlyList<string> Tags { get; init => field = value ?? []; } = [];

    /// <summary>The node that sends it; set by the manager.</summary>
    public NodeId? From { get; init; }

    /// <summary>Name of the WebSocket sub-protocol over which clients send images.</summary>
    public const string Protocol = "gantry.image.v1";

    public static ImageOffer None(string problem) => new("", 0, []) { Problem = problem };
}

/// <summary>The receiver's response to an offer.</summary>
/// <param name="KnownLayers">How many of the first layers it has, which need not be sent.</param>
public sealed record ImageOfferResponse(int KnownLayers)
{
    /// <summary>The receiver has the whole image: nothing is sent.</summary>
    public bool IsKnown { get; init; }
}

/// <summary>The end of a transfer that a client started: the image as it is now on the node, or why it is not.</summary>
public sealed record ImageTransferResult(string Id, string? Problem = null)
{
    /// <summary>The node's name; set by the manager.</summary>
    public string? Node { get; init; }

    /// <summary>Why the image did not get the name that was asked for; set by the manager.</summary>
    public string? Warning { get; init; }
}

/// <summary>Sends single messages on a stream, one line of JSON each, before or after raw data.</summary>
public static class JsonLineStreamExtensions
{
    private const int LongestLine = 1 << 20;

    extension(Stream stream)
    {
        public async Task WriteMessageAsync<T>(T message, CancellationToken ct)
        {
            await stream.WriteAsync((byte[])[.. JsonWithoutDefaults.WriteBytes(message), (byte)'\n'], ct);
            await stream.FlushAsync(ct);
        }

        /// <summary>Reads exactly one message: nothing of the data after it is taken from the stream.</summary>
        /// <exception cref="WorkerConnectionException">The stream ended, or there is no such message.</exception>
        public async Task<T> ReadMessageAsync<T>(CancellationToken ct)
        {
            var line = new List<byte>();
            var next = new byte[1];
            while (await stream.ReadAsync(next, ct) == 1 && next[0] != '\n')
            {
                line.Add(next[0]);
                if (line.Count > LongestLine)
                    throw new WorkerConnectionException($"Received a message larger than {LongestLine >> 20} MiB.");
            }

            try
            {
                return line.Count > 0 ? JsonWithoutDefaults.Read<T>(line.ToArray()) : throw new WorkerConnectionException("The peer closed the connection.");
            }
            catch (JsonException unknown)
            {
                throw new WorkerConnectionException($"The peer sent an invalid message: {unknown.Message}", unknown);
            }
        }
    }
}

/// <summary>Sends data of unknown length in blocks, so that its end can be told from a broken connection and messages can follow.</summary>
public sealed class ChunkedStreamWriter(Stream stream) : UnseekableStream
{
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (buffer.Length == 0)
            return;
        var block = ArrayPool<byte>.Shared.Rent(sizeof(int) + buffer.Length);
        try
        {
            BinaryPrimitives.WriteInt32BigEndian(block, buffer.Length);
            buffer.CopyTo(block.AsMemory(sizeof(int)));
            await stream.WriteAsync(block.AsMemory(0, sizeof(int) + buffer.Length), cancellationToken);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(block);
        }
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <summary>Marks the end of the data. Without it the reader throws.</summary>
    public async Task EndAsync(CancellationToken ct)
    {
        await stream.WriteAsync(new byte[sizeof(int)], ct);
        await stream.FlushAsync(ct);
    }
}

/// <summary>Reads what a <see cref="ChunkedStreamWriter"/> sent, up to its end.</summary>
/// <exception cref="WorkerConnectionException">The stream ended earlier.</exception>
public sealed class ChunkedStreamReader(Stream stream) : UnseekableStream
{
    private int _left;
    private bool _isOver;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_left == 0 && !_isOver)
        {
            var length = new byte[sizeof(int)];
            if (await stream.ReadAtLeastAsync(length, length.Length, throwOnEndOfStream: false, cancellationToken) < length.Length)
                throw new WorkerConnectionException("The connection was closed before all data was received.");
            _left = BinaryPrimitives.ReadInt32BigEndian(length);
            _isOver = _left == 0;
        }

        if (_isOver || buffer.Length == 0)
            return 0;
        var read = await stream.ReadAsync(buffer[..Math.Min(buffer.Length, _left)], cancellationToken);
        if (read == 0)
            throw new WorkerConnectionException("The connection was closed before all data was received.");
        _left -= read;
        return read;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
}
