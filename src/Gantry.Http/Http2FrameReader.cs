using System.Buffers.Binary;

namespace Gantry.Http;

/// <summary>Follows the frames in one direction of an HTTP/2 connection. source: RFC 9113, 3.4 and 4.1</summary>
/// <param name="prefaceBytes">What comes before the first frame.</param>
/// <param name="onFrame">Called when a frame is complete.</param>
internal sealed class Http2FrameReader(int prefaceBytes, Action<Http2Frame> onFrame)
{
    public const int ClientPrefaceBytes = 24;

    private const int FrameHeaderBytes = 9;

    private readonly byte[] _header = new byte[FrameHeaderBytes];
    private int _headerLength;
    private int _payloadBytes = prefaceBytes;

    public void Read(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var count = Math.Min(_payloadBytes > 0 ? _payloadBytes : FrameHeaderBytes - _headerLength, bytes.Length);
            if (_payloadBytes > 0)
                _payloadBytes -= count;
            else
                ReadHeader(bytes[..count]);
            bytes = bytes[count..];

            if (_payloadBytes > 0 || _headerLength < FrameHeaderBytes)
                continue;
            _headerLength = 0;
            onFrame(new Http2Frame(_header[3], _header[4], BinaryPrimitives.ReadInt32BigEndian(_header.AsSpan(5))));
        }
    }

    private void ReadHeader(ReadOnlySpan<byte> part)
    {
        part.CopyTo(_header.AsSpan(_headerLength));
        _headerLength += part.Length;
        if (_headerLength == FrameHeaderBytes)
            _payloadBytes = (_header[0] << 16) | (_header[1] << 8) | _header[2];
    }
}
