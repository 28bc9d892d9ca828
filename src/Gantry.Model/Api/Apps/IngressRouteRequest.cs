namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/services/{id}/ingress/create</c>, <c>update</c> and <c>remove</c>. Null leaves a setting unchanged.</summary>
/// <param name="Route">A host with an optional path, such as <c>shop.example.com/api</c>. The host <c>*</c> is every host.</param>
/// <param name="Port">The port in the container. A new route needs it, unless the service has exactly one.</param>
/// <param name="Tls"><c>auto</c>, <c>internal</c>, <c>off</c>, or the name of a stored certificate.</param>
/// <param name="StripPrefix">Remove the path of the route before the service gets a request.</param>
public sealed record IngressRouteRequest(string Route, int? Port = null, string? Tls = null, bool? StripPrefix = null);
