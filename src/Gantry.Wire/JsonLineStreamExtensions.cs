using System.Buffers.Binary;
using System.Text.Json;

namespace Gantry.Wire;

/// <summary>Sends single messages on a stream, one line of JSON each, before or after raw data.</summary>
public static class JsonLineStreamExtensions
{
    private const int MaxLineLength = 1 << 20;
    private const int MaxFrameBytes = 64 << 20;

    extension(Stream stream)
    {
        public async Task WriteMessageAsync<T>(T message, CancellationToken ct)
        {
            await stream.WriteAsync((byte[])[.. JsonWithoutDefaults.WriteBytes(message), (byte)'\n'], ct);
            await stream.FlushAsync(ct);
        }

        /// <summary>Writes bytes after their count.</summary>
        public async Task WriteFrameAsync(byte[] bytes, CancellationToken ct)
        {
            var frame = new byte[sizeof(int) + bytes.Length];
            BinaryPrimitives.WriteInt32BigEndian(frame, bytes.Length);
            bytes.CopyTo(frame, sizeof(int));
            await stream.WriteAsync(frame, ct);
            await stream.FlushAsync(ct);
        }

        /// <exception cref="IOException">The stream ended, or the frame is too large.</exception>
        public async Task<byte[]> ReadFrameAsync(CancellationToken ct)
        {
            var header = new byte[sizeof(int)];
            await stream.ReadExactlyAsync(header, ct);
            var bytes = BinaryPrimitives.ReadUInt32BigEndian(header) is <= MaxFrameBytes and var count
                ? new byte[count]
                : throw new IOException($"Received a frame larger than {MaxFrameBytes >> 20} MiB.");
            await stream.ReadExactlyAsync(bytes, ct);
            return bytes;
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
                if (line.Count > MaxLineLength)
                    throw new WorkerConnectionException($"Received a message larger than {MaxLineLength >> 20} MiB.");
            }

            try
            {
                return line.Count > 0
                    ? JsonWithoutDefaults.Read<T>(line.ToArray())
                    : throw new WorkerConnectionException("The peer closed the connection.");
            }
            catch (JsonException ex)
            {
                throw new WorkerConnectionException($"The peer sent an invalid message: {ex.Message}", ex);
            }
        }
    }
}
