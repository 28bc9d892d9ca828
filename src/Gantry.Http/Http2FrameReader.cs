using System.Buffers;

namespace Gantry.Http;

/// <summary>
/// Follows the frames that an HTTP/2 client sends, to notice a block of headers that it leaves unfinished. Compression lets a
/// few bytes of such a block stand for a megabyte, and Kestrel reports a request only when its block is complete.
/// source: RFC 9113, 3.4, 4.1 and 6.10
/// </summary>
internal sealed class Http2HeaderWatcher
{
    private const int PrefaceBytes = 24;
    private const int FrameHeaderBytes = 9;
    private const byte HeadersFrame = 0x1;
    private const byte ContinuationFrame = 0x9;
    private const byte EndHeadersFlag = 0x4;

    private readonly byte[] _header = new byte[FrameHeaderBytes];
    private int _headerLength;
    private long _payloadBytes = PrefaceBytes;

    /// <summary>Whether the complete frames so far end inside a block of headers.</summary>
    public bool IsInBlock { get; private set; }

    public void Read(ReadOnlySequence<byte> received)
    {
        var reader = new SequenceReader<byte>(received);
        while (!reader.End)
        {
            if (_payloadBytes > 0)
            {
                var skipped = Math.Min(_payloadBytes, reader.Remaining);
                reader.Advance(skipped);
                _payloadBytes -= skipped;
            }
            else if (reader.TryRead(out _header[_headerLength++]) && _headerLength == FrameHeaderBytes)
            {
                _headerLength = 0;
                _payloadBytes = (_header[0] << 16) | (_header[1] << 8) | _header[2];
            }

            var isFrameComplete = _payloadBytes == 0 && _headerLength == 0;
            if (isFrameComplete && (_header[3] is HeadersFrame or ContinuationFrame))
                IsInBlock = (_header[4] & EndHeadersFlag) == 0;
        }
    }
}
