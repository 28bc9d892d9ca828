namespace Gantry.Manager.Transport;

/// <summary>The body of a request that carries all its information in the URL.</summary>
internal sealed record EmptyRequestBody;
