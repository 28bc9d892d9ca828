namespace Gantry.Ingress.Routing;

/// <summary>An answer of the ingress itself.</summary>
/// <param name="Header">Null: no further one.</param>
internal sealed record DirectResponse(int Status, string Text, string? Header = null, string? Value = null);
