namespace Gantry.Model.Wire;

/// <summary>The digest that a registry currently returns for a tag.</summary>
/// <param name="Digest"><c>sha256:…</c>; null when it could not be resolved.</param>
/// <param name="Problem">Why it could not be resolved, for display.</param>
public sealed record ResolvedImage(string? Digest, string? Problem = null);
