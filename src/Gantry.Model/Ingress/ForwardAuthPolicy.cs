using System.Text.Json.Serialization;

namespace Gantry.Model.Ingress;

/// <summary>
/// A server that decides whether a request may pass, such as Authelia or oauth2-proxy. It gets the request's headers.
/// If it answers with 2xx the request goes on; otherwise the client gets its response.
/// </summary>
/// <param name="Address">
/// <c>http://SERVICE:PORT/PATH</c> for a service on one of the same networks, or any HTTPS URL.
/// </param>
public sealed record ForwardAuthPolicy(string Address)
{
    /// <summary>Headers that are copied from its response into the request. Clients cannot set them.</summary>
    public IReadOnlyList<string> CopyHeaders
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Names of the cookies that the client gets if its 2xx response sets them. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? CopyCookies { get; init; }

    /// <summary>Whether the text can be an <see cref="Address"/>.</summary>
    public static bool IsAddress(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", UserInfo: "" }
        && !text.Any(char.IsControl);

    /// <summary>Returns the name of the service in <see cref="Address"/>; null for an HTTPS URL.</summary>
    public string? GetServiceName() => new Uri(Address) is { Scheme: "http" } url ? url.Host : null;
}
