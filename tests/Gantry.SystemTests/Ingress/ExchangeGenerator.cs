using System.Text;

namespace Gantry.SystemTests.Ingress;

/// <summary>Generates valid requests and responses of the kinds that real clients and servers send.</summary>
internal sealed class ExchangeGenerator(Random random)
{
    private static readonly string Utf8Text = Encoding.Latin1.GetString("grün 漢字"u8);
    private static readonly string[] Methods =
    [
        "GET",
        "GET",
        "HEAD",
        "POST",
        "PUT",
        "PATCH",
        "DELETE",
        "OPTIONS",
        "PROPFIND",
        "PURGE",
        "QUERY",
    ];
    private static readonly int[] Statuses =
    [
        200,
        200,
        200,
        201,
        204,
        206,
        207,
        301,
        304,
        401,
        404,
        418,
        499,
        500,
        503,
    ];
    private static readonly int[] Sizes = [0, 1, 17, 1_000, 4_096, 65_536, 70_000];

    private static readonly string[] UrlParts =
    [
        "a",
        "B",
        "/x",
        "/y/",
        "-_~",
        "v1.2",
        "%2F",
        "%2f",
        "%20",
        "%2B",
        "%25",
        "%252F",
        "%3F",
        "%23",
        "%41",
        "%7E",
        "%C3%BC",
        "%FC",
        "+",
        "@",
        ":",
        ",",
        "=",
        "&",
        ";v=1",
        "!$'()*",
        "[1]",
    ];

    private static readonly string[] ContentTypes =
    [
        "application/json",
        "text/html;charset=UTF-8",
        "multipart/form-data; boundary=\"a b\"",
        "application/x-www-form-urlencoded",
        "application/grpc-web+proto",
        "application/grpc-web-text",
        "application/octet-stream",
        "text/event-stream",
    ];

    private static readonly (string, string)[] RequestHeaders =
    [
        ("Accept", "text/html,*/*;q=0.8"),
        ("Accept-Language", "de-CH, en;q=0.5"),
        ("Authorization", "Bearer a.b=="),
        ("Cache-Control", "max-age=0"),
        ("Cookie", $"n={Utf8Text}; b=2"),
        ("If-None-Match", "W/\"a\", \"b\""),
        ("If-Modified-Since", "Sunday, 06-Nov-94 08:49:37 GMT"),
        ("Range", "bytes=0-9,-5"),
        ("Referer", "https://a.test/%7Ea?b|c"),
        ("Origin", "null"),
        ("User-Agent", "app/1 (a;  b)"),
        ("Upgrade-Insecure-Requests", "1"),
        ("Traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"),
        ("Via", "1.1 edge"),
        ("X-Latin1", "Jürgen"),
        ("X-Empty", ""),
        ("X_Underscore", "1"),
        ("X-Tab", "a\tb"),
        ("Priority", "u=1, i"),
        ("X-Forwarded-For", "192.0.2.1"),
        ("X-Forwarded-User", "ann"),
        ("Forwarded", "for=192.0.2.1"),
    ];

    private static readonly (string, string)[] ResponseHeaders =
    [
        ("Set-Cookie", "a=1; Expires=Wed, 21 Oct 2037 07:28:00 GMT"),
        ("Set-Cookie", $"b={Utf8Text}"),
        ("Location", $"/{Utf8Text}?a=%7e"),
        ("Content-Disposition", $"attachment; filename=\"{Utf8Text}.txt\""),
        ("Content-Encoding", "gzip"),
        ("Content-Range", "bytes 0-9/*"),
        ("ETag", "unquoted"),
        ("Expires", "0"),
        ("Cache-Control", "no-store,max-age=0"),
        ("Vary", "Origin"),
        ("Vary", "Cookie"),
        ("X-Empty", ""),
        ("Strict-Transport-Security", "max-age=60"),
        ("WWW-Authenticate", "Basic realm=\"a, b\""),
        ("Link", "</a>; rel=preload"),
        ("X-Latin1", "Jürgen"),
    ];

    public Exchange Next()
    {
        var (host, method, status) = (Choose(ProxyPair.Hosts), Choose(Methods), Choose(Statuses));
        var exchange = new Exchange(IsOneIn(2), host, method, CreateTarget(host))
        {
            Request = CreateMessage(RequestHeaders, hasBody: method is not "HEAD" && !IsOneIn(3)),
            Status = status,
            Response = CreateMessage(ResponseHeaders, hasBody: status is not (204 or 304)),
        };
        return host is ProxyPair.RedirectHost ? exchange with { Request = new([]) }
            : IsOneIn(8) ? AddPattern(exchange)
            : exchange;
    }

    private Exchange AddPattern(Exchange exchange)
    {
        var stream = new Message([("Content-Type", Choose(ContentTypes))], CreateBody(100), IsChunked: true);
        exchange = exchange with { Method = Choose(["POST", "PUT"]), Status = 200, Response = stream };
        return random.Next(6) switch
        {
            // Caddy holds a body of known length back until its buffer is full.
            0 => exchange with { Pattern = ExchangePattern.PacedRequest, Request = stream },
            1 => exchange with { Pattern = ExchangePattern.PacedResponse },
            2 => exchange with { Pattern = ExchangePattern.EarlyHints },
            3 => exchange with { Pattern = ExchangePattern.Trailers },
            4 => exchange with { Request = new([("Expect", "100-continue")], CreateBody(100)), IsHttp2 = false },
            _ => exchange with
            {
                Pattern = ExchangePattern.Upgrade,
                IsHttp2 = false,
                Method = Choose(["GET", "POST"]),
                Request = new([
                    ("Connection", "Upgrade"),
                    ("Upgrade", Choose(["websocket", "tcp", "DERP", "SPDY/3.1"])),
                ]),
            },
        };
    }

    private string CreateTarget(string host)
    {
        var start = host switch
        {
            ProxyPair.StripHost => "/api/p",
            ProxyPair.ReplaceHost => Choose(["/old/p", "/other/p"]),
            _ => Choose(["/", "/p", "//p", "/p/./q/../"]),
        };
        var query = IsOneIn(2)
            ? ""
            : $"?q={Join([.. UrlParts, "|", "?", "{}"])}{(IsOneIn(20) ? new string('q', Choose([9_000, 70_000])) : "")}";
        return start + Join(UrlParts) + query;

        string Join(string[] parts) => string.Concat(random.GetItems(parts, random.Next(5)));
    }

    private Message CreateMessage((string, string)[] choices, bool hasBody)
    {
        var headers = random.GetItems(choices, random.Next(6)).Distinct().ToList();
        if (IsOneIn(30))
            headers.Add(("X-Large", new string('h', Choose([34_000, 200_000]))));
        if (IsOneIn(60))
            headers.AddRange(Enumerable.Range(0, 300).Select(number => ($"X-Many-{number}", "1")));
        return hasBody
            ? new Message(
                [.. headers, ("Content-Type", Choose(ContentTypes))],
                CreateBody(IsOneIn(100) ? 3_000_000 : Choose(Sizes)),
                IsOneIn(2)
            )
            : new Message(headers);
    }

    private byte[] CreateBody(int bytes)
    {
        var body = new byte[bytes];
        random.NextBytes(body);
        return body;
    }

    private bool IsOneIn(int count) => random.Next(count) == 0;

    private T Choose<T>(IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];
}
