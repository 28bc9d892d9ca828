using Gantry.Worker.Dns;

namespace Gantry.Testing.Dns;

/// <summary>A parsed DNS reply.</summary>
internal sealed record DnsReplyText(
    ushort Id,
    string Name,
    ResponseCode Code,
    bool IsTruncated,
    IReadOnlyList<string> Answers,
    int Authorities,
    IReadOnlyList<string> Additional
);
