using System.Text;
using Gantry.Ingress.Hosting;

namespace Gantry.UnitTests.Ingress;

/// <summary>Headers that arrive in pieces, or are none. ProxyProtocolTests has those of the real HAProxy.</summary>
public sealed class ProxyProtocolHeaderTests
{
    [Theory]
    [InlineData("PROXY TCP6 2001:db8::7 2001:db8::1 4711 443\r\n", "[2001:db8::7]:4711")]
    [InlineData("PROXY UNKNOWN\r\n", "")]
    [InlineData("\r\n\r\n\0\r\nQUIT\n\u0020\0\0\0", "")]
    [InlineData(
        "\r\n\r\n\0\r\nQUIT\n\u0021\u0011\0\u000f\u00c0\0\u0002\u0007\0\0\0\0\u0001\0\0\0\u0004\0\0",
        "192.0.2.7:256"
    )]
    public void A_header_is_read_when_it_is_complete_and_takes_nothing_of_the_request(string header, string client)
    {
        var bytes = Encoding.Latin1.GetBytes($"{header}GET /");

        Assert.All(Enumerable.Range(0, header.Length), length =>
            Assert.Null(ProxyProtocolHeader.TryParse(bytes.AsSpan(0, length)))
        );
        var parsed = ProxyProtocolHeader.TryParse(bytes)!.Value;
        Assert.Equal((header.Length, client), (parsed.Length, $"{parsed.Client}"));
    }

    [Theory]
    [InlineData("GET / HTTP/1.1\r\n")]
    [InlineData("PROXY TCP4 name 192.0.2.1 1 2\r\n")]
    [InlineData("\r\n\r\n\0\r\nQUIT\n\u0021\u0011\0\0")]
    public void Anything_else_is_refused(string text) =>
        Assert.Throws<InvalidDataException>(() => ProxyProtocolHeader.TryParse(Encoding.Latin1.GetBytes(text)));
}
