using System.Text.Json;

namespace Gantry.Model.Wire;

/// <summary>Sends single messages on a stream, one line of JSON each, before or after raw data.</summary>
public static class JsonLineStreamExtensions
{
    private const int MaxLineLength = 1 << 20;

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
