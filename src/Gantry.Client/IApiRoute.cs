namespace Gantry.Client;

/// <summary>A route of the control API. <c>docs/openapi.json</c> has its description and its query parameters.</summary>
public interface IApiRoute
{
    HttpMethod Method { get; }

    /// <summary>The absolute path, with at most one placeholder: <c>/v1/stacks/{name}</c>.</summary>
    string Path { get; }

    /// <summary>Null if the route takes no body.</summary>
    Type? BodyType { get; }

    /// <summary>The type of the JSON response, or of each line of a stream. Null if the response is not JSON.</summary>
    Type? ResponseType { get; }
}
