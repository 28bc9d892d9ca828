namespace Gantry.Model.Api;

/// <summary>The public half of the key for a stack's SOPS files.</summary>
/// <param name="Recipient">An age recipient, <c>age1…</c>.</param>
public sealed record StackKeyItem(string Stack, string Recipient);
