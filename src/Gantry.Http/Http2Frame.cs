namespace Gantry.Http;

/// <summary>The header of a frame. source: RFC 9113, 6</summary>
internal readonly record struct Http2Frame(byte Type, byte Flags, int StreamId)
{
    private const byte Data = 0x0;
    private const byte Headers = 0x1;
    private const byte ResetStream = 0x3;
    private const byte Continuation = 0x9;
    private const byte EndStreamFlag = 0x1;
    private const byte EndHeadersFlag = 0x4;

    public bool HasHeaders => Type is Headers or Continuation;

    public bool EndsHeaders => (Flags & EndHeadersFlag) != 0;

    public bool IsReset => Type == ResetStream;

    /// <summary>Whether its sender will send nothing more on the stream.</summary>
    public bool EndsStream => IsReset || (Type is Data or Headers && (Flags & EndStreamFlag) != 0);
}
