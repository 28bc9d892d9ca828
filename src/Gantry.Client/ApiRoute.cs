using System.Net.WebSockets;
using System.Text.Json;
using Gantry.Model.Api;

namespace Gantry.Client;

/// <summary>A route without a request body. If its path has no placeholder, it can be sent as it is.</summary>
/// <typeparam name="TResponse">A JSON record, <see cref="Stream"/>, <see cref="WebSocket"/> or <see cref="NoContent"/>.</typeparam>
public sealed record ApiRoute<TResponse>(HttpMethod Method, string Path)
    : ApiRequest<TResponse>(Method, Path),
        IApiRoute
{
    public Type? BodyType => null;

    public Type? ResponseType =>
        this is ApiRoute<Stream> or ApiRoute<WebSocket> or ApiRoute<NoContent> ? null : typeof(TResponse);

    /// <summary>Creates the request for one object.</summary>
    /// <param name="name">Its name or ID, not escaped.</param>
    /// <exception cref="InvalidOperationException">The path has no placeholder.</exception>
    public ApiRequest<TResponse> Bind(string name)
    {
        if (Path.Split('{', '}') is not [var before, _, var after])
            throw new InvalidOperationException($"{Method} {Path} takes no name.");
        // Segments of dots would be normalized on the way and change the path.
        var segment = name is "." or ".." ? name.Replace(".", "%2E") : Uri.EscapeDataString(name);
        return new(Method, before + segment + after);
    }
}

/// <summary>A route that takes a JSON body.</summary>
public sealed record ApiRoute<TBody, TResponse>(HttpMethod Method, string Path) : IApiRoute
{
    public Type? BodyType => typeof(TBody);

    public Type? ResponseType => typeof(TResponse);

    /// <summary>Creates the request for a path without a placeholder.</summary>
    public ApiRequest<TResponse> Bind(TBody body) => new(Method, Path) { Body = Serialize(body) };

    /// <inheritdoc cref="ApiRoute{TResponse}.Bind"/>
    public ApiRequest<TResponse> Bind(string name, TBody body) =>
        new ApiRoute<TResponse>(Method, Path).Bind(name) with
        {
            Body = Serialize(body),
        };

    private static byte[] Serialize(TBody body) =>
        JsonSerializer.SerializeToUtf8Bytes(body, ApiJsonContext.Get<TBody>());
}
