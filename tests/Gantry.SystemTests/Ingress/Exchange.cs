namespace Gantry.SystemTests.Ingress;

/// <summary>
/// A request, and the response that the service gives to it. In texts, each character stands for one byte.
/// </summary>
internal sealed record Exchange(bool IsHttp2, string Host, string Method, string Target)
{
    public Message Request { get; init; } = new([]);

    public int Status { get; init; } = 200;

    public Message Response { get; init; } = new([]);

    public ExchangePattern Pattern { get; init; }
}

/// <param name="Body">Null if there is no body.</param>
/// <param name="IsChunked">The length is not announced.</param>
internal sealed record Message(
    IReadOnlyList<(string Name, string Value)> Headers,
    byte[]? Body = null,
    bool IsChunked = false
);

internal enum ExchangePattern
{
    Plain,

    /// <summary>The client sends the rest of its body only when the service has the first byte.</summary>
    PacedRequest,

    /// <summary>
    /// The service sends its body only when the client has the headers, and the rest only when it has the first byte.
    /// </summary>
    PacedResponse,

    /// <summary>The service sends 103 Early Hints first.</summary>
    EarlyHints,

    /// <summary>The response ends with a trailer.</summary>
    Trailers,

    /// <summary>The service switches protocols, and both sides send a line.</summary>
    Upgrade,

    /// <summary>The service answers without reading the body, and closes the connection.</summary>
    EarlyResponse,
}
