using System.Buffers;

namespace Gantry.Ingress.Connections;

/// <summary>
/// Corrects, in place, mistakes in the head of an HTTP/1.1 response that nginx and Caddy pass on, and for which .NET would
/// discard the whole response. Line ends stay where they are, so the framing does not change.
/// </summary>
internal struct ResponseHeadRepairer
{
    private const byte Delete = 0x7F;

    /// <summary>The characters of a token (RFC 9110, 5.6.2), and the white space that .NET judges itself.</summary>
    private static readonly SearchValues<byte> NameBytes = SearchValues.Create(
        "!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz \t\r"u8
    );

    private static readonly SearchValues<byte> ControlBytes = SearchValues.Create([
        .. Enumerable.Range(0, ' ').Select(code => (byte)code).Except("\t\r\n"u8.ToArray()),
        Delete,
    ]);

    private Position _position;

    private enum Position
    {
        Body,
        LineStart,
        Name,
        Value,
    }

    /// <summary>Corrects the first bytes of a response.</summary>
    public void Begin(Span<byte> received)
    {
        // PHP applications repeat the protocol of the client's request.
        if (received.StartsWith("HTTP/2.0 "u8))
            "HTTP/1.1"u8.CopyTo(received);

        // Two spaces before the status code: move the second one behind it.
        const int statusOffset = 9;
        if (received.Length > statusOffset + 3 && received[statusOffset] == ' ')
        {
            received.Slice(statusOffset + 1, 3).CopyTo(received[statusOffset..]);
            received[statusOffset + 3] = (byte)' ';
        }

        _position = Position.Value;
        Continue(received);
    }

    /// <summary>Corrects further bytes. It does nothing after the end of the head.</summary>
    public void Continue(Span<byte> received)
    {
        while (!received.IsEmpty && _position != Position.Body)
        {
            if (_position == Position.LineStart)
                _position = ClassifyLine(received[0]);
            else
                received = _position == Position.Name ? RepairName(received) : RepairValue(received);
        }
    }

    // A line that begins with white space continues the value before it.
    private static Position ClassifyLine(byte first) =>
        (char)first switch
        {
            '\r' or '\n' => Position.Body,
            ' ' or '\t' => Position.Value,
            _ => Position.Name,
        };

    /// <returns>The bytes that follow.</returns>
    private Span<byte> RepairName(Span<byte> bytes)
    {
        var end = bytes.IndexOfAny((byte)':', (byte)'\n');
        var name = end < 0 ? bytes : bytes[..end];

        // No header that a client or a cache acts on has this character, unlike a hyphen or an underscore.
        name.ReplaceAnyExcept(NameBytes, (byte)'~');
        if (end >= 0)
            _position = Position.Value;
        return bytes[name.Length..];
    }

    /// <returns>The bytes that follow.</returns>
    private Span<byte> RepairValue(Span<byte> bytes)
    {
        var end = bytes.IndexOf((byte)'\n');
        var line = end < 0 ? bytes : bytes[..(end + 1)];
        line.ReplaceAny(ControlBytes, (byte)' ');
        if (end >= 0)
            _position = Position.LineStart;
        return bytes[line.Length..];
    }
}
